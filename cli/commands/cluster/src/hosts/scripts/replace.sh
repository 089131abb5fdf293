# Restarts the daemon with the staged binary, and goes back if it does not answer. $older is non-empty for a downgrade.
[ -n "$pid" ] || fail "the daemon is not running"
rm -f "$old" "$start"
if [ "/proc/$pid/exe" -ef "$program" ]; then ln "$program" "$old"; else install -m 755 "/proc/$pid/exe" "$old"; fi
if [ -n "$service" ]; then
  restart=restart_service
else
  note_start
  if [ -n "$older" ]; then restart=start_anew; else restart=restart_in_place; fi
fi
mv "$new" "$program"
$restart && exit
words=$(last_words)
if go_back; then outcome="It runs the old one again."; else outcome="The old one is in place again, but does not start either."; fi
fail "the daemon does not start with the new binary. $outcome Its log ended with:
$words"
