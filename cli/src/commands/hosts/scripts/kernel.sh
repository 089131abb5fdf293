# Prints what the kernel lacks. The installed program tries it, or else the staged one. Earlier versions cannot, and name nothing.
find_daemon
[ -e "$program" ] || program=$new
timeout 120 "$program" try-kernel 2>&1 || true
