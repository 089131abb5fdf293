# Installs the staged binary, if there is no other, and the unit in $text, as the archive would. Then starts the daemon.
lock
find_daemon
getent group skep >/dev/null || quietly groupadd --system skep
if [ -e "$program" ]; then rm -f "$new"; else mv "$new" "$program"; fi
if ! systemctl cat skep >/dev/null 2>&1; then
  mkdir -p "${unit%/*}"
  printf %s "$text" | sed "s|/usr/bin/skep|$program|g" > "$unit.new"
  mv "$unit.new" "$unit"
  quietly systemctl daemon-reload
fi
quietly systemctl enable skep
timeout 300 systemctl start skep >/dev/null 2>&1 9<&- ||
  fail "the daemon does not start:
$(journalctl --unit skep --lines 10 --output cat --no-pager 2>&1)"
