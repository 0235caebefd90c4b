# Saves and verifies a snapshot as /backup/<time>, then removes all but the newest $KEEP.
set -euo pipefail
printf '%s\n' "$CLIENT_CONFIG" > /conf/client.cfg
cd /backup
[ -s ensemble ] || echo "$ENSEMBLE" > ensemble
if [ "$(cat ensemble)" != "$ENSEMBLE" ]; then
  echo "cannot back up $ENSEMBLE: the claim has the backups of $(cat ensemble); use another one" >&2
  exit 1
fi
# What killed runs have left.
find . -maxdepth 1 -name 'unfinished-*' -mmin +120 -exec rm -rf {} +
unfinished=unfinished-$HOSTNAME
trap 'rm -rf "$unfinished"' EXIT
okapi snapshot save "$unfinished" --client-configuration /conf/client.cfg --token-file "$TOKEN_FILE"
folder=$(date -u +%Y%m%dT%H%M%SZ)
mv -T "$unfinished" "$folder"
sync .
list() { ls | grep -E '^[0-9]{8}T[0-9]{6}Z$'; }
for old in $(list | head -n "-$KEEP"); do
  [ "$old" = "$folder" ] || rm -rf "$old"
done
echo 'backups:'
list
