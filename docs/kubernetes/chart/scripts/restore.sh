# Fills the empty directory $DATA from /backup/$FOLDER, or from the newest backup.
set -euo pipefail
fail() { echo "cannot restore: $1" >&2; exit 1; }
if [ -e "$DATA/version-2" ] || [ -e /datalog/version-2 ]; then
  # The pod has been restarted.
  [ "$(cat "$DATA/restored-from" 2> /dev/null)" = "$CLAIM/$FOLDER" ] && exit 0
  fail 'the volumes of this member have data; remove restore.claim, or delete their claims'
fi
folders=$(ls /backup | grep -E '^[0-9]{8}T[0-9]{6}Z$' || true)
folder=${FOLDER:-$(tail -n 1 <<< "$folders")}
if [ -z "$folder" ] || [ ! -d "/backup/$folder" ]; then
  fail "$CLAIM has no backup $folder; uninstall, delete the claims of this member, and install with one of these as restore.folder: ${folders:-none}"
fi
rm -rf "$DATA/unfinished"
okapi restore "/backup/$folder" "$DATA/unfinished" --without-ephemerals --json
echo "$CLAIM/$FOLDER" > "$DATA/restored-from"
sync "$DATA/restored-from" "$DATA"
mv -T "$DATA/unfinished/version-2" "$DATA/version-2"
rm -rf "$DATA/unfinished"
sync "$DATA"
echo "restored $folder"
