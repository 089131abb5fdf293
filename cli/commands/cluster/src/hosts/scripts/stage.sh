# Puts its input of $size bytes beside the program, and tries it. With a non-empty $package, the input is a Debian package.
find_daemon
part=$(mktemp "$new.XXXXXX")
trap 'rm -f "$part" "$part.deb"' EXIT
cat > "$part"
[ "$(wc -c < "$part")" = "$size" ] || fail "the upload is incomplete"
if [ -n "$package" ]; then
  mv "$part" "$part.deb"
  [ "$(dpkg-deb --field "$part.deb" Package)" = skep ] || fail "the package is not Skep's"
  dpkg-deb --fsys-tarfile "$part.deb" | tar -xO ./usr/bin/skep > "$part"
fi
chmod 755 "$part"
version=$(timeout 60 "$part" --version 2>&1) || fail "the new binary does not run here: ${version:-it ends with code $?}"
[ "${version#skep }" != "$version" ] || fail "the new binary is not Skep"
timeout 60 "$part" daemon --help >/dev/null 2>&1 || fail "the new binary is only the client, without the daemon"
sync "$part"
lock
[ -z "$package" ] || mv "$part.deb" "$new.deb"
mv "$part" "$new"
echo "version=${version#skep }"
[ -z "$pid" ] || ! cmp -s "$new" "/proc/$pid/exe" || echo running=
