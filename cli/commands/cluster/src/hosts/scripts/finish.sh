# Once the new binary has proved itself: installs its package, or else renews the unit from $text, and tidies up.
lock
find_daemon
if [ -e "$new.deb" ]; then
  if [ "$(dpkg-query --show --showformat '${Version} ${db:Status-Status}' skep)" != "$(dpkg-deb --field "$new.deb" Version) installed" ] ||
    dpkg --verify skep | grep -q " $program\$"; then
    quietly dpkg --install "$new.deb"
    restarted=yes
  fi
elif [ -e "$unit" ] && ! is_packaged; then
  printf %s "$text" | sed "s|/usr/bin/skep|$program|g" > "$unit.new"
  if cmp -s "$unit.new" "$unit"; then rm "$unit.new"; else mv "$unit.new" "$unit"; ! has_systemd || quietly systemctl daemon-reload; fi
fi
rm -f "$new" "$new.deb" "$old" /run/skep/upgrade.*
[ -z "${restarted-}" ] || echo restarted=
