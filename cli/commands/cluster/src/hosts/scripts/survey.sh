# Prints what facts.rs reads, and changes nothing. With a non-empty $digest, also the digest of the running program.
echo "clock=$(date +%s)"
lock
find_daemon
echo "name=$(uname -n)"
echo "system=$(uname -s)"
echo "kernel=$(uname -r)"
echo "machine=$(uname -m)"
echo "boot=$(cat /proc/sys/kernel/random/boot_id 2>/dev/null)"
! has_systemd || echo systemd=
! { has_systemd && systemctl cat skep >/dev/null 2>&1; } || echo unit=
! { has_systemd && systemctl is-enabled skep >/dev/null 2>&1; } || echo enabled=
[ -z "$service" ] || echo service=
obstacle_to_unit | sed 's/^/custom=/'
[ ! -e "$granted" ] || { echo records=; sed 's/^/granted=/' "$granted"; }
[ ! -c /dev/net/tun ] || echo tun=
[ ! -e /etc/ssl/certs/ca-certificates.crt ] && [ ! -e /etc/pki/tls/certs/ca-bundle.crt ] && [ ! -e /etc/ssl/ca-bundle.pem ] || echo roots=
[ ! -e "$program" ] || echo "program=$program"
[ -z "$pid" ] || echo "running=$(stat -Lc '%i %Y' "/proc/$pid/exe")"
[ ! -e "$old" ] || echo "replaced=$old"
[ -z "$pid" ] || [ -z "$digest" ] || echo "digest=$(sha256sum < "/proc/$pid/exe" | cut -d ' ' -f 1)"
[ ! -e "$program" ] || ! is_packaged || echo packaged=
# 78 says that the configuration is invalid.
[ ! -e /etc/skep/daemon.json ] || said=$(timeout 5 "$program" daemon --validate 2>&1 9<&-) || [ $? != 78 ] ||
  printf '%s\n' "$said" | sed 's/^/misconfigured=/'
data_root=$(sed -n 's/.*"data-root"[[:space:]]*:[[:space:]]*"\([^"]*\)".*/\1/p; s/^SKEP_DATA_ROOT="\?\([^"]*\).*/\1/p' \
  /etc/skep/daemon.json /etc/skep/environment 2>/dev/null | tail -n 1)
[ ! -e "${data_root:-/var/lib/skep}/swarm.keys" ] || echo keys=

if has ip; then
  ip -4 -o address show up | while read -r _ link _ address _; do echo "address=$link ${address%/*}"; done
  ip -4 route show default | sed -n 's/.* dev \([^ ]*\).*/uplink=\1/p'
fi
