/**
 * Putting a file that has been brought where it belongs. That takes rights which the agent has given up, so a small script has them: it follows no link, checks the whole file again where it will
 * stay, and exchanges it in one step. Who owned the old one owns the new one. The folder may be anybody's, who exchanges names in it meanwhile: so the script stands in the folder, makes a
 * file that was not there, and touches nothing but that open file.
 */
import { Fault } from '#core/errors/fault.ts';
import { literalWords } from '#core/node/systemd-words.ts';
import { MINUTE } from '#core/time/time.ts';
import type { StagingArea } from '#agent/features/files/staging-area.ts';
import { lastLine, type Machine, type Ran } from './machine.ts';
import type { Performer } from './performer.ts';

const PLACE_MS_MAX = 10 * MINUTE;
const PATH = /^(?:\/[^/\p{Cc}\\]+)+$/u;

const SCRIPT = `
path=$1; dir=$(dirname -- "$path"); place=./$(basename -- "$path")
no() { echo "$*"; exit 3; }
[ -d "$dir" ] || no "there is no folder $dir"
cd -P -- "$dir" || exit 4
[ "$(pwd -P)" = "$dir" ] || no "$dir is elsewhere: name $(pwd -P)"
[ ! -L "$place" ] || no "$path is a link: name $(readlink -f -- "$place")"
[ ! -e "$place" ] || [ -f "$place" ] || no "$path is no file"
if [ $# = 1 ]; then
  if [ -e "$place" ]; then echo "replaces $path of $(stat -c %s -- "$place") bytes"; else echo "makes $path"; fi
  exit 0
fi
rights=$4
if [ -e "$place" ]; then owner=$(stat -c %u:%g -- "$place") && rights=$(stat -c %a -- "$place") || exit 4; fi
new=$(mktemp -u ./.robonet-XXXXXXXX) && umask 077 && set -C && exec 9>"$new" || exit 4
trap 'rm -f -- "$new"' EXIT
file=/proc/$$/fd/9
cat -- "$2" >&9 || no "it does not fit there"
[ "$(sha256sum <"$file")" = "$3  -" ] || no "the checksum is another one"
[ -z "$owner" ] || chown -- "$owner" "$file" || exit 4
chmod -- "$rights" "$file" && sync -- "$file" || exit 4
[ "$5" = new ] || { mv -fT -- "$new" "$place"; exit; }
mv -nT -- "$new" "$place"; [ ! -e "$new" ] || no "$path is there by now"`;

/** Words: the place, the checksum, and the rights of a file that is new; `new` behind them replaces none. */
export function placeFile({ run, hasSystemd }: Machine, staging: StagingArea): Performer {
  const withRights = (words: readonly string[], timeoutMs: number): Promise<Ran> => {
    const command = ['/bin/sh', '-c', SCRIPT, 'sh', ...words];
    return run(
      hasSystemd ? ['systemd-run', '--quiet', '--pipe', '--wait', '--collect', '--description=roboNet file put', '--', ...literalWords(command)] : command,
      timeoutMs,
    );
  };
  const faultOf = ([path = '', digest = '', mode = '']: readonly string[]): string | undefined =>
    !PATH.test(path) || path.split('/').some((name) => name === '.' || name === '..')
      ? `'${path}' is not a whole path`
      : /^[0-9a-f]{64}$/.test(digest) && /^0[0-7]{3}$/.test(mode)
        ? undefined
        : 'checksum or rights are of another form';
  return {
    look: async (words) => {
      const fault = faultOf(words);
      if (fault !== undefined) return { can: false, text: fault };
      const { code, text } = await withRights(words.slice(0, 1), PLACE_MS_MAX);
      return { can: code === 0, text: lastLine(text) };
    },
    act: async (words, from) => {
      const fault = faultOf(words);
      if (fault !== undefined) throw new Fault('RN-ACT-003', fault);
      const [path = '', digest = '', mode = '', how = ''] = words;
      const { code, text } = await withRights([path, staging.pathOf(digest, from), digest, mode, how], PLACE_MS_MAX);
      if (code !== 0) throw new Fault('RN-ACT-003', lastLine(text));
      staging.remove(digest, from);
      return `${path} is there`;
    },
  };
}
