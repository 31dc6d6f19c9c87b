set -e
[ ! -f /tracker/config.ini ] || exit 0
database=rdbms_host=db,rdbms_name=tracker,rdbms_user=roundup,rdbms_password=roundup-db-secret
site=tracker_web=http://localhost:8917/,mail_domain=example.com,mail_host=localhost,mail_debug=/tmp/mail
roundup-admin -i /tracker install classic postgresql "$database,$site"
# It asks before it replaces the empty database.
echo y | roundup-admin -i /tracker initialise "$ADMIN_PASSWORD"
