#!/bin/sh
# Installs Skep's client on Linux or macOS, and beside it the programs that `skep node add` and `skep swarm upgrade` bring to servers.
# It checks each download against the release's SHA256SUMS, and installs nothing unless all are right.
#
#   sh install.sh [--client-only] [--prefix DIRECTORY]
#
# The prefix is /usr/local for root, and ~/.local for others. SKEP_DOWNLOAD_URL is the address of the release's files.
set -eu
default_url=

fail() { echo "install.sh: $*" >&2; exit 1; }

download() {
  # Only HTTPS keeps others from replacing the checksums together with the files.
  curl --fail --silent --show-error --location --retry 3 --proto '=https,file' --proto-redir '=https' --output "$work/$1" "$url/$1" ||
    fail "cannot download $url/$1"
}

# unpack PATTERN DIRECTORY: downloads the archive whose name matches, checks it, and unpacks it there.
unpack() {
  line=$(grep -E "^[0-9a-f]{64}  $1\$" "$work/SHA256SUMS" | head -n 1)
  [ -n "$line" ] || fail "$url/SHA256SUMS has no file like $1"
  name=${line#*  }
  download "$name"
  if command -v sha256sum >/dev/null; then sum=$(sha256sum < "$work/$name"); else sum=$(shasum -a 256 < "$work/$name"); fi
  [ "${sum%% *}" = "${line%% *}" ] || fail "$name does not have the checksum that SHA256SUMS names; nothing was installed"
  mkdir "$2"
  tar -xzf "$work/$name" --strip-components 1 -C "$2"
}

# All is in a function, so that a script that was cut off does nothing.
main() {
  servers="amd64:x86_64 arm64:aarch64"
  if [ "$(id -u)" = 0 ]; then prefix=/usr/local; else prefix=$HOME/.local; fi
  while [ $# -gt 0 ]; do
    case $1 in
      --client-only) servers= ;;
      --prefix) prefix=${2:?--prefix needs a directory}; shift ;;
      *) fail "unknown argument '$1': use --client-only or --prefix DIRECTORY" ;;
    esac
    shift
  done
  url=${SKEP_DOWNLOAD_URL:-$default_url}
  url=${url%/}
  case $url in
    https://* | file://*) ;;
    *) fail "set SKEP_DOWNLOAD_URL to the address of a release's files, which begins with https:// or file://" ;;
  esac
  case $(uname -s) in
    Linux) system=linux ;;
    Darwin) system=macos ;;
    *) fail "the client runs on Linux and macOS; on Windows, use WSL" ;;
  esac
  case $(uname -m) in
    x86_64) arch=amd64 ;;
    aarch64 | arm64) arch=arm64 ;;
    *) fail "there is no client for $(uname -m), only for amd64 and arm64" ;;
  esac
  command -v curl >/dev/null || fail "this needs the program curl"
  # On a node, that file may be the daemon.
  [ ! -e "$prefix/bin/skep" ] || [ "$(readlink "$prefix/bin/skep")" = ../lib/skep/skep ] ||
    fail "$prefix/bin/skep was installed in another way: remove it, or choose another --prefix"

  mkdir -p "$prefix/bin" "$prefix/lib" || fail "cannot write to $prefix: choose another --prefix"
  work=$(mktemp -d "$prefix/lib/skep.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  trap 'exit 1' HUP INT TERM
  download SHA256SUMS
  unpack "skep-client-[0-9][^/]*-$system-$arch.tar.gz" "$work/new"
  for server in $servers; do
    unpack "skep-[0-9][^/]*-${server#*:}.tar.gz" "$work/${server%:*}"
    mv "$work/${server%:*}/usr/bin/skep" "$work/new/skep-linux-${server%:*}"
  done
  version=$("$work/new/skep" --version) || fail "the client does not run on this machine; nothing was installed"

  [ ! -e "$prefix/lib/skep" ] || mv "$prefix/lib/skep" "$work/old"
  mv "$work/new" "$prefix/lib/skep"
  ln -sf ../lib/skep/skep "$prefix/bin/skep"
  echo "Installed $prefix/bin/skep: $version"
  case :$PATH: in *:"$prefix/bin":*) ;; *) echo "Add $prefix/bin to your PATH." ;; esac
}

main "$@"
