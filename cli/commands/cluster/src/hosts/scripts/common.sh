# The beginning of every script. Whatever changes a host prints only at its end, so it finishes without the client.
set -eu
PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
export LC_ALL=C
umask 022
unit=/usr/lib/systemd/system/skep.service
# What "skep node add" has granted on this host, one line each. It grants nothing twice, so what an operator revokes stays revoked.
granted=/etc/skep/granted-access

fail() { printf '%s\n' "$*" >&2; exit 1; }
has() { command -v "$1" >/dev/null; }
has_systemd() { [ -d /run/systemd/system ]; }
quietly() { said=$("$@" 2>&1 9<&-) || fail "$* failed: $said"; }

# Waits for a script that an interrupted command has left running. Locking a directory leaves no file behind.
lock() {
  exec 9</usr/bin
  ! has flock || timeout 600 flock 9 || fail "another skep command is still working on this host"
}

# Sets pid (empty if no daemon runs), service (non-empty if systemd runs it), program, and the places beside it.
find_daemon() {
  pid=$(cat "${pidfile:-/run/skep/skep.pid}" 2>/dev/null) || pid=
  service=$(has_systemd && systemctl show --property MainPID --value skep 2>/dev/null) || service=
  if [ "${service:-0}" = 0 ]; then service=; else pid=$service; fi
  if [ -n "$pid" ] && program=$(readlink "/proc/$pid/exe") && { [ -n "$service" ] || grep -qzx daemon "/proc/$pid/cmdline"; }; then
    program=${program% (deleted)}
  else
    pid= program=${known:-$(command -v skep || echo /usr/bin/skep)}
  fi
  new=${program%/*}/.skep.new old=${program%/*}/.skep.old
}

skep_here() { "$program" --context default "$@" 9<&-; }
is_packaged() { has dpkg-query && dpkg-query --search "$program" >/dev/null 2>&1; }

# After find_daemon: the program that tries the host. A host without a program has a staged one.
find_tester() { if [ -n "$staged" ]; then tester=$new; else tester=$program; fi; }

# After find_daemon: the flags of the running daemon, one word a line, without those that "skep up" always gives.
own_flags() { tr '\0' '\n' < "/proc/$pid/cmdline" | sed 1d | grep -vxE 'daemon|--background|--host|unix:///run/skep/skep.sock' || true; }
# Likewise its variables that say where its data is, and how it reaches the internet.
own_variables() { tr '\0' '\n' < "/proc/$pid/environ" | grep -iE '^(SKEP_(DATA_ROOT|LOG)|(HTTPS?|ALL|NO)_PROXY|SSL_CERT_(FILE|DIR))=' || true; }

# After find_daemon: prints why the unit cannot take the place of the running daemon, if so.
obstacle_to_unit() {
  [ -n "$pid" ] && [ -z "$service" ] || return 0
  flags=$(own_flags | sed '/^--node-generic-resource$/,+1d' | paste -s -d ' ')
  supervisor=$(sed -n 's|.*/system.slice/\(.*\.service\)$|\1|p' "/proc/$pid/cgroup" | grep -vxE 'sshd?.service' | head -n 1)
  if [ -n "$supervisor" ] && ! grep -qzx -e --background "/proc/$pid/cmdline"; then
    echo "its daemon belongs to $supervisor"
  elif [ -n "$flags" ]; then
    names=$(own_variables | cut -d = -f 1 | paste -s -d ' ')
    echo "its daemon has flags of its own ($(own_flags | paste -s -d ' ')). Move them to /etc/skep/daemon.json${names:+, and its variables ($names) to /etc/skep/environment}." \
      "Then stop it with \"kill $pid\", which leaves its containers running, and run this command again"
  fi
}
