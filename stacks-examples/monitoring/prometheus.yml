global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  # Asks the manager on this host for the nodes of the swarm.
  - job_name: skep
    dockerswarm_sd_configs:
      - host: unix:///run/skep/skep.sock
        role: nodes
        port: 9323
    relabel_configs:
      - source_labels: [__meta_dockerswarm_node_hostname]
        target_label: instance
