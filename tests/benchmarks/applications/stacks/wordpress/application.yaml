registry: debian
# Debian replaces a package when it fixes it, so only the release series can be pinned.
packages: [wordpress=6.1.*, wordpress-theme-twentytwentyone=6.1.*, libjs-underscore, libjs-cropper]
writes: [publish a post, edit the post, move the post to the bin]
