# shellcheck shell=sh
# The app can put a link anywhere in its volume, so this enters the file's folder and then checks where that is.
volume=$1 entry=$2
is_folder "$volume" || fail 'the volume is not there'
path=$(realpath -e "$volume")/$entry
name=./${path##*/}
cd -P "${path%/*}" || exit
if [ "$PWD" != "${path%/*}" ] || [ ! -f "$name" ] || [ -L "$name" ]; then
  fail 'it is not a plain file'
fi
rm "$name"
sync -f .
