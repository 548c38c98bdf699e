/**
 * Installs an uploaded file. This needs privileges the agent has dropped, so a small script does it. The script follows no links, verifies the file again at
 * its destination, replaces the old file atomically and keeps its owner. The folder's owner could swap names meanwhile, so the script enters the folder,
 * creates a new file and uses only that open file.
 */
import { systemdRun } from '#agent/platform/sandbox/systemd-run.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { MINUTE } from '#core/time/time.ts';
import type { StagingArea } from '#agent/features/work/files/contract.ts';
import { PLACING_FUNCTIONS } from './public/placing-script.ts';
import { lastLine, type Machine, type ProcessResult } from './machine.ts';
import type { Performer } from './performer.ts';

const PLACE_MS_MAX = 10 * MINUTE;
const PATH = /^(?:\/[^/\p{Cc}\\]+)+$/u;

const BUNDLE_MODE = /^(?:files|folder:(?!\.\.?$)[^/\p{Cc}]*)$/u;

/** Both scripts take PATH MODE to check the target, and also UPLOAD DIGEST HOW to write it. */
const FILE_SCRIPT = `${PLACING_FUNCTIONS}
enter "$1"; expect_file
if test $# = 2; then
  if test -e "$place"; then echo "replaces $path ($(stat -c %s -- "$place") bytes)"; else echo "creates $path"; fi
  exit 0
fi
install_file "$4" "$2" "$5" cat -- "$3"`;

const BUNDLE_SCRIPT = `${PLACING_FUNCTIONS}
root=$1
case $2 in
  files) test -d "$root" || no "there is no folder $root";;
  folder:?*) test ! -d "$root" || root=$root/\${2#folder:};;
esac
enter "$root"; expect_folder
if test $# = 2; then
  if test -e "$place"; then echo "copies into $root"; else echo "creates the folder $root"; fi
  exit 0
fi
exec 8<"$3"
test "$(sha256sum </proc/$$/fd/8)" = "$4  -" || no "the checksum does not match"
while read -r kind mode size sum name <&8; do
  test "$kind" != end || { printf 'copied into %s\\n' "$root"; exit 0; }
  case $mode$name in */../*) break;; 0[0-7][0-7][0-7]./*) name=\${name#.};; *) break;; esac
  enter "$root\${name%/}"
  if test "$kind" = folder; then
    expect_folder; test -d "$place" || mkdir -m "$mode" -- "$place" || exit 4
  else
    expect_file; install_file "$sum" "$mode" replace dd bs=1M count="$size" iflag=count_bytes,fullblock status=none <&8 || exit 4
  fi
done
no "the upload is malformed"`;

/**
 * Returns the `put-file` action. Its arguments are the path, the checksum, and the mode of a new file; a trailing `new`
 * forbids replacing a file. For a bundle (bundle.ts) the mode is `files`, or `folder:NAME` with the name to use inside
 * an existing folder.
 */
export function placeFile({ run, hasSystemd }: Machine, staging: StagingArea): Performer {
  const withRights = (words: readonly string[], timeoutMs: number): Promise<ProcessResult> => {
    const command = ['/bin/sh', '-c', BUNDLE_MODE.test(words[1] ?? '') ? BUNDLE_SCRIPT : FILE_SCRIPT, 'sh', ...words];
    return run(
      hasSystemd ? systemdRun({ description: 'roboNet file put', mode: 'attached', command }) : command,
      timeoutMs,
    );
  };
  const faultOf = ([path = '', digest = '', mode = '']: readonly string[]): string | undefined =>
    !PATH.test(path) || path.split('/').some((name) => name === '.' || name === '..')
      ? `'${path}' is not an absolute path without . or ..`
      : /^[0-9a-f]{64}$/.test(digest) && (/^0[0-7]{3}$/.test(mode) || BUNDLE_MODE.test(mode))
        ? undefined
        : 'checksum or rights are of another form';
  return {
    look: async (words) => {
      const fault = faultOf(words);
      if (fault !== undefined) return { can: false, text: fault };
      const { code, text } = await withRights([words[0] ?? '', words[2] ?? ''], PLACE_MS_MAX);
      return { can: code === 0, text: lastLine(text) };
    },
    act: async (words, from) => {
      const fault = faultOf(words);
      if (fault !== undefined) throw new Fault(ERROR_CODE.approvedCommandFailed, fault);
      const [path = '', digest = '', mode = '', how = ''] = words;
      const { code, text } = await withRights([path, mode, staging.pathOf(digest, from), digest, how], PLACE_MS_MAX);
      // A damaged upload is removed too, because the next upload with this digest would resume it.
      if (code === 0 || lastLine(text) === 'the checksum does not match') staging.remove(digest, from);
      if (code !== 0) throw new Fault(ERROR_CODE.approvedCommandFailed, lastLine(text));
      return BUNDLE_MODE.test(mode) ? lastLine(text) : `wrote ${path}`;
    },
  };
}
