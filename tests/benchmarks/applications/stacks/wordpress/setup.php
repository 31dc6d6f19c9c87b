<?php
// What the installation page does, without its e-mail.
function wp_new_blog_notification() {}

define('WP_INSTALLING', true);
require 'wp-load.php';
require ABSPATH . 'wp-admin/includes/upgrade.php';
if (!is_blog_installed()) {
    wp_install('Village news', 'admin', 'admin@example.com', false, '', getenv('ADMIN_PASSWORD'));
    update_option('show_avatars', 0);
}
