# The beginning of every script. Whatever changes a host prints only at its end, so it finishes without the client.
set -eu
PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
export LC_ALL=C
umask 022
unit=/usr/lib/systemd/system/skep.service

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
  pid=$(cat /run/skep/skep.pid 2>/dev/null) || pid=
  service=$(has_systemd && systemctl show --property MainPID --value skep 2>/dev/null) || service=
  if [ "${service:-0}" = 0 ]; then service=; else pid=$service; fi
  if [ -n "$pid" ] && program=$(readlink "/proc/$pid/exe") && { [ -n "$service" ] || grep -qzx daemon "/proc/$pid/cmdline"; }; then
    program=${program% (deleted)}
  else
    pid= program=$(command -v skep) || program=/usr/bin/skep
  fi
  new=${program%/*}/.skep.new old=${program%/*}/.skep.old
}

skep_here() { "$program" --context default "$@" 9<&-; }
is_packaged() { has dpkg-query && dpkg-query --search "$program" >/dev/null 2>&1; }
