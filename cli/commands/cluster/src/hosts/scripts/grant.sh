# Lets $user use the daemon, unless that is empty, and records the words in $records.
lock
if [ -n "$user" ]; then
  getent group skep >/dev/null || quietly groupadd --system skep
  quietly usermod -aG skep "$user"
  # The daemon may be older than the group.
  [ ! -S /run/skep/skep.sock ] || chgrp skep /run/skep/skep.sock
fi
mkdir -p "${granted%/*}"
for record in $records; do printf '%s\n' "$record"; done >> "$granted"
