# Prints the host's ports, its firewall, and its address on the way to $manager. Changes nothing. $staged is as for kernel.sh.
find_daemon
find_tester
[ -z "$manager" ] || ip -4 route get "$manager" 2>/dev/null | sed -n 's/.* src \([^ ]*\).*/source=\1/p'

# The ports of other programs than Skep's proxy. Listening sockets have the state 0A, and their ports are hexadecimal.
# readlink fails if a connection closes meanwhile, and dash would then end the loop.
own=$(for process in $(grep -lszx proxy /proc/[0-9]*/cmdline); do
  case $(readlink "${process%/*}/exe") in *skep*) readlink "${process%/*}"/fd/* || true ;; esac
done 2>/dev/null) || true
grep -hs ' 0A ' /proc/net/tcp /proc/net/tcp6 | while read -r _ address _ _ _ _ _ _ _ inode _; do
  case $own in *"socket:[$inode]"*) ;; *) echo "listening=${address#*:}" ;; esac
done

if grep -qs ^ENABLED=yes /etc/ufw/ufw.conf && rules=$(ufw status 2>/dev/null) && [ "${rules#Status: active}" != "$rules" ]; then
  echo firewall=ufw
  printf '%s\n' "$rules" | sed -n 's/.* ALLOW .*# skep clients /clients=/p'
elif has firewall-cmd && { ! has_systemd || systemctl is-active firewalld >/dev/null 2>&1; } && rules=$(firewall-cmd --list-all-zones 2>/dev/null); then
  echo firewall=firewalld
  printf '%s\n' "$rules" | sed -n 's/.*rule priority="2377" .*source address="\([^"]*\)".* accept$/clients=\1/p'
fi
timeout 120 "$tester" try-firewall 2>&1 || true
