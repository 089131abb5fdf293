# Installs the staged binary, if there is no other, and the unit in $text, as the archive would. Then lets systemd run the daemon.
lock
find_daemon
has_systemd || fail "this host has no systemd: let its init system run \"skep daemon\""
obstacle=$(obstacle_to_unit)
[ -z "$obstacle" ] || fail "Skep cannot become a service on this host: $obstacle"

inherited=/etc/systemd/system/skep.service.d/00-inherited.conf

# The service gets the variables and generic resources of the daemon that it replaces, quoted as in systemd.exec(5) and systemd.syntax(7).
keep_settings() {
  variables=$(own_variables | sed 's/[\\"$`]/\\&/g; s/=\(.*\)/="\1"/')
  flags=$(own_flags | sed 's/[\\"]/\\&/g; s/[%$]/&&/g; s/.*/"&"/' | paste -s -d ' ')
  [ -n "$variables$flags" ] || return 0
  mkdir -p "${inherited%/*}" /etc/skep
  # The address of a proxy may hold a password.
  (umask 077; printf '\n%s\n' "$variables" >> /etc/skep/environment)
  # The unit of an older version does not read that file.
  printf '[Service]\nEnvironmentFile=-/etc/skep/environment\n' > "$inherited"
  [ -z "$flags" ] || printf 'ExecStart=\nExecStart=%s daemon %s\n' "${of_unit:-$program}" "$flags" >> "$inherited"
}

# Root must not run a program from a checkout or a home directory at each boot, and logins must find it.
copy_into_path() {
  case $program in /usr/bin/* | /usr/sbin/* | /bin/* | /usr/local/*) return ;; esac
  installed=$(PATH=/usr/local/bin:/usr/bin command -v skep) || { installed=/usr/local/bin/skep; install -D -m 755 "$program" "$installed"; }
  cmp -s "$program" "$installed" || fail "$installed is another version than $program: replace it, and run this command again"
  program=$(readlink -f "$installed")
}

getent group skep >/dev/null || quietly groupadd --system skep
if [ -e "$program" ]; then rm -f "$new"; else mv "$new" "$program"; fi
if ! systemctl cat skep >/dev/null 2>&1; then
  copy_into_path
  # It is left from an installation that was removed.
  rm -f "$inherited"
  mkdir -p "${unit%/*}" "${granted%/*}"
  touch "$granted"
  printf %s "$text" | sed "s|/usr/bin/skep|$program|g" > "$unit.new"
  mv "$unit.new" "$unit"
fi
if [ -n "$service" ]; then pid=; fi
of_unit=$(systemctl cat skep 2>/dev/null | sed -n 's/^ExecStart=\([^ ]*\).*/\1/p' | tail -n 1)
if [ -n "$pid" ] && [ -n "$of_unit" ] && ! cmp -s "$program" "$of_unit"; then
  fail "the unit skep runs $of_unit, which is another version than the daemon's $program: replace it, and run this command again"
fi
[ -z "$pid" ] || keep_settings
quietly systemctl daemon-reload
quietly systemctl enable skep
if [ -n "$pid" ]; then
  # Containers outlive their daemon.
  kill "$pid"
  timeout 150 sh -c "while [ -e /proc/$pid/exe ]; do sleep 0.05; done" || kill -9 "$pid"
fi
timeout 300 systemctl start skep >/dev/null 2>&1 9<&- ||
  fail "the daemon does not start:
$(journalctl --unit skep --lines 10 --output cat --no-pager 2>&1)"
