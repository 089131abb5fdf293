# Opens the ports $tcp and $udp to the addresses in $peers, and $web to all. It only adds rules, so ssh stays as it is.
lock
if [ "$firewall" = ufw ]; then
  for peer in $peers; do
    quietly ufw allow proto tcp from "$peer" to any port "$(echo $tcp | tr ' ' ,)" comment skep
    quietly ufw allow proto udp from "$peer" to any port "$(echo $udp | tr ' ' ,)" comment skep
  done
  for port in $web; do quietly ufw allow "$port/tcp" comment skep; done
else
  set --
  for peer in $peers; do
    rule="--add-rich-rule=rule family=ipv4 source address=$peer port"
    for port in $tcp; do set -- "$@" "$rule port=$port protocol=tcp accept"; done
    for port in $udp; do set -- "$@" "$rule port=$port protocol=udp accept"; done
  done
  for port in $web; do set -- "$@" "--add-port=$port/tcp"; done
  [ $# != 0 ] || exit 0
  zone=$(firewall-cmd --get-zone-of-interface "$link" 2>/dev/null) || zone=$(firewall-cmd --get-default-zone)
  # A reload would drop the rules that were added only for now, maybe that for ssh.
  quietly firewall-cmd --zone "$zone" --permanent "$@"
  quietly firewall-cmd --zone "$zone" "$@"
fi
