# shellcheck shell=sh
# A scheduled command. container-jobs.ts defines the variables and the function `job`.
cd "$FOLDER" || exit
# The folder is in memory, so only the end of the output is kept.
{ { job </dev/null; echo $? >"$ID.code"; } 2>&1 >&3 3>&- | tail -c 8000 >"$ID.error"; } 3>&1 | tail -c 8000 >"$ID.out"
mv "$ID.code" "$ID.exit"
{
  grep -ah '' "$ID.out" "$ID.error"
  echo "exit code $(cat "$ID.exit")"
} | sed "s/^/[$NAME] /"
