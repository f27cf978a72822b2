# The Debian package. deploy/release.sh sets the variables.
name: hedgehog
version: ${VERSION}
arch: ${ARCH}
section: net
maintainer: Hedgehog contributors <hedgehog@localhost>
license: Apache-2.0
description: |
  trading bot that keeps trading when a server dies
  Hedgehog trades spot markets and perpetual futures at Binance and OKX, also
  with play money. Several nodes form a cluster: when one dies, the others take
  over its symbols and open orders within seconds.
depends:
  - ca-certificates
  - systemd | systemd-standalone-sysusers | systemd-sysusers
recommends:
  - tzdata
contents:
  - {src: "${ROOT}/bin/hedgehog", dst: /usr/bin/hedgehog, expand: true}
  - {src: "${ROOT}/share/man/man1/*", dst: /usr/share/man/man1/, expand: true}
  - {src: "${ROOT}/share/bash-completion/completions/hedgehog", dst: /usr/share/bash-completion/completions/hedgehog, expand: true}
  - {src: "${ROOT}/share/zsh/site-functions/_hedgehog", dst: /usr/share/zsh/vendor-completions/_hedgehog, expand: true}
  - {src: "${ROOT}/share/fish/vendor_completions.d/hedgehog.fish", dst: /usr/share/fish/vendor_completions.d/hedgehog.fish, expand: true}
  - {src: "${ROOT}/share/doc/hedgehog", dst: /usr/share/doc/hedgehog, type: tree, expand: true}
  - {src: LICENSE, dst: /usr/share/doc/hedgehog/copyright}
  - {src: deploy/systemd/hedgehog.service, dst: /usr/lib/systemd/system/hedgehog.service}
  - {src: deploy/systemd/hedgehog.sysusers, dst: /usr/lib/sysusers.d/hedgehog.conf}
  - {src: deploy/debian/hedgehog.yaml, dst: /etc/hedgehog/hedgehog.yaml, type: config}
scripts:
  postinstall: deploy/debian/postinst
  preremove: deploy/debian/prerm
  postremove: deploy/debian/postrm
