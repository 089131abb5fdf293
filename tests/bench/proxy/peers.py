"""Starts each proxy with one thread, the same certificate and the same work.

All route by host name, keep their connections to the task, set X-Forwarded-For, -Proto and -Host, log nothing,
prefer AES-128-GCM, and exchange keys with X25519 or P-256. Each function returns the process that is measured.
"""

import http.client
import json
import ssl
import subprocess

from lab import TASK_PORT

TASK = f"127.0.0.1:{TASK_PORT}"


class Driver:
    """Takes the daemon's place. The proxy stops when its input ends."""

    def __init__(self, lab, port, measured):
        command = [lab.options.skep, lab.directory / f"skep-{port}", f"127.0.0.1:{port + 1}", f"127.0.0.1:{port}"]
        self.process = lab.start(command, measured, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=None)
        lab.callback(self.process.communicate)

    def __call__(self, command):
        print(json.dumps(command), file=self.process.stdin, flush=True)
        return json.loads(self.process.stdout.readline())


def route(host, pool, path="", port=TASK_PORT):
    action = {"Forward": {"pool": pool, "port": port}}
    return {"id": host + path, "host": host, "path": path, "tls": True, "action": action}


def pool(name, versions):
    return {"name": name, "backends": [{"address": address, "port": 0, "version": one} for address, one in versions.items()]}


def table(lab, routes, pools):
    certificate = {"names": ["localhost"], "chain": lab.chain.read_text(), "key": lab.key.read_text()}
    return {"routes": routes, "pools": pools, "certificates": [certificate]}


def skep(lab, port, hosts):
    served = table(lab, [route(host, host) for host in hosts], [pool(host, {"127.0.0.1": 1}) for host in hosts])
    return Driver(lab, port, True)({"open": {"build": "1", "threads": 1, "table": served}})


def nginx(lab, port, hosts):
    text = f"""upstream task {{ server {TASK}; keepalive 256; keepalive_requests 100000000; }}
        server_names_hash_max_size 65536; server_names_hash_bucket_size 128;
        server {{ listen 127.0.0.1:{port} ssl http2 backlog=4096; server_name {" ".join(hosts)};
            ssl_certificate {lab.chain}; ssl_certificate_key {lab.key}; ssl_protocols TLSv1.3;
            ssl_conf_command Ciphersuites TLS_AES_128_GCM_SHA256; ssl_ecdh_curve X25519:P-256;
            location / {{ proxy_pass http://task; proxy_http_version 1.1;
                proxy_buffers 8 64k; proxy_buffer_size 64k; proxy_max_temp_file_size 0;
                proxy_set_header Connection ""; proxy_set_header Host $host;
                proxy_set_header X-Forwarded-For $remote_addr; proxy_set_header X-Forwarded-Proto $scheme;
                proxy_set_header X-Forwarded-Host $host; }} }}"""
    return lab.nginx(f"nginx-{port}", text, True).pid


def haproxy(lab, port, hosts):
    bundle = lab.write("bundle.pem", lab.chain.read_text() + lab.key.read_text())
    names = lab.write(f"hosts-{port}.map", "".join(f"{host} task\n" for host in hosts))
    text = f"""global
        nbthread 1
        maxconn 12000
        no strict-limits
        ssl-default-bind-ciphersuites TLS_AES_128_GCM_SHA256
        ssl-default-bind-curves X25519:P-256
    defaults
        mode http
        timeout connect 5s
        timeout client 90s
        timeout server 90s
    frontend door
        bind 127.0.0.1:{port} ssl crt {bundle} alpn h2,http/1.1
        option forwardfor
        http-request set-header X-Forwarded-Proto https
        http-request set-header X-Forwarded-Host %[req.hdr(host)]
        use_backend %[req.hdr(host),field(1,:),lower,map({names})]
    backend task
        http-reuse always
        server one {TASK}\n"""
    return lab.start(["haproxy", "-db", "-f", lab.write(f"haproxy-{port}.cfg", text)], True).pid


def caddy(lab, port, hosts):
    transport = {"protocol": "http", "keep_alive": {"max_idle_conns_per_host": 256}}
    forward = {"handler": "reverse_proxy", "upstreams": [{"dial": TASK}], "transport": transport}
    server = {
        "listen": [f"127.0.0.1:{port}"],
        "protocols": ["h1", "h2"],
        "automatic_https": {"disable": True},
        "tls_connection_policies": [{}],
        "routes": [{"match": [{"host": [host]}], "handle": [forward]} for host in hosts],
    }
    tls = {"certificates": {"load_files": [{"certificate": str(lab.chain), "key": str(lab.key)}]}}
    config = {"admin": {"disabled": True}, "apps": {"tls": tls, "http": {"servers": {"door": server}}}}
    return lab.start(["caddy", "run", "--config", lab.write(f"caddy-{port}.json", json.dumps(config))], True).pid


def traefik(lab, port, hosts):
    routers = {f"r{index}": {"rule": f"Host(`{host}`)", "service": "task", "tls": {}} for index, host in enumerate(hosts)}
    config = {
        "http": {"routers": routers, "services": {"task": {"loadBalancer": {"servers": [{"url": f"http://{TASK}"}]}}}},
        "tls": {
            "certificates": [{"certFile": str(lab.chain), "keyFile": str(lab.key)}],
            "options": {"default": {"curvePreferences": ["X25519", "CurveP256"]}},
        },
    }
    flags = [
        f"--providers.file.filename={lab.write(f'traefik-{port}.yaml', json.dumps(config))}",
        f"--entrypoints.door.address=127.0.0.1:{port}",
        "--serverstransport.maxidleconnsperhost=256",
        "--global.checknewversion=false",
        "--global.sendanonymoususage=false",
    ]
    return lab.start(["traefik", *flags], True).pid


ALL = {"skep": skep, "nginx": nginx, "haproxy": haproxy, "caddy": caddy, "traefik": traefik}


def start(lab, name, port, routes=1):
    """Returns when the proxy serves. The route that is asked for stands in the middle of the others."""
    hosts = [f"h{index:04}.net" for index in range(routes)]
    hosts[routes // 2] = "localhost"
    pid = ALL[name](lab, port, hosts)

    def serves():
        connection = http.client.HTTPSConnection("localhost", port, context=ssl.create_default_context(cafile=lab.chain))
        connection.request("GET", "/1k")
        return len(connection.getresponse().read()) == 1024

    lab.wait(f"{name} serves", serves)
    return pid
