name: Install Skep
description: Installs Skep's client, checked against the checksums of its release.
inputs:
  url:
    description: The address of the release's files. By default it is the GitHub release with the tag that names this action.
    required: false
runs:
  using: composite
  steps:
    - shell: bash
      env:
        URL: ${{ inputs.url }}
        RELEASE: ${{ github.server_url }}/${{ github.action_repository }}/releases/download/${{ github.action_ref }}
      run: |
        SKEP_DOWNLOAD_URL=${URL:-$RELEASE} sh "$GITHUB_ACTION_PATH/../install.sh" --client-only --prefix "$RUNNER_TEMP/skep"
        echo "$RUNNER_TEMP/skep/bin" >> "$GITHUB_PATH"
