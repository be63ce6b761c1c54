#!/bin/sh
# Lets investigators read a bank's results and record outcomes, and data engineers deliver exports.
# Run it as root, with the service stopped, on a folder that has the paths that riskprop join sets.
# See docs/services.md.
set -eu
if [ $# != 4 ]; then
	echo "usage: $0 BANK_FOLDER NEW_EXPORTS_FOLDER INVESTIGATORS_GROUP ENGINEERS_GROUP" >&2
	exit 2
fi
exports=$(realpath "$2")
investigators=$3
engineers=$4
cd "$1"
owner=$(stat -c %u .)

# The exports move out, so that the engineers need no access to the bank's folder.
if [ ! -L exports ]; then
	mv --no-target-directory exports "$exports"
	ln -s "$exports" exports
fi
chgrp -R "$engineers" "$exports"
find "$exports" -type d -exec chmod 2770 {} + -o -type f -exec chmod 0660 {} +

# The investigators can read what is there already.
install -d -o "$owner" -m 0700 data scores
for path in data scores config.yaml accepted-invitation.txt labels.csv labels.xlsx labels.parquet labels.yaml \
	./*.forgotten.json ./*.outcomes.json; do
	test -e "$path" || continue
	chgrp -R "$investigators" "$path"
	find "$path" -type d -exec chmod 2750 {} + -o -type f -exec chmod 0640 {} +
done

# They can change the labels, but cannot replace the file by a link to a secret.
for path in labels.csv labels.xlsx labels.parquet; do
	test ! -e "$path" || chmod 0660 "$path"
done

# They can also read what riskprop writes from here on, except secrets.
chgrp "$investigators" .
chmod 2750 .
touch .riskprop-group-readable
