name: Install Skep
description: Installs Skep's client, checked against the checksums of its release.
inputs:
  url:
    description: The address of the release's files. By default it is the GitHub release of the version in this action's source.
    required: false
runs:
  using: composite
  steps:
    - shell: bash
      env:
        URL: ${{ inputs.url }}
        RELEASES: ${{ github.server_url }}/${{ github.action_repository }}/releases/download
      run: |
        # The action's ref may be a commit or a branch, which names no release.
        version=$(awk -F '"' '/^version = / { print $2; exit }' "$GITHUB_ACTION_PATH/../../Cargo.toml")
        SKEP_DOWNLOAD_URL=${URL:-$RELEASES/v$version} sh "$GITHUB_ACTION_PATH/../install.sh" --client-only --prefix "$RUNNER_TEMP/skep"
        echo "$RUNNER_TEMP/skep/bin" >> "$GITHUB_PATH"
