/**
 * Speeds up a foreign-architecture build. Most of the emulated programs only move files and text, with the same result on any processor, so native builds from
 * the same Debian release replace them during installation. dpkg diverts the originals, and restores them at the end.
 */
import { join } from 'node:path';
import { useTool } from './tools.ts';
import type { Recipe } from './recipes.ts';

/** The packages whose programs maintainer scripts and initramfs generation call most. */
const PACKAGES =
  'bash coreutils cpio dash debianutils dpkg dracut-install findutils grep gzip kmod mawk perl-base sed tar udev zstd'.split(
    ' ',
  );
/**
 * The programs that are not replaced by native builds, because they report the architecture or are copied into the
 * initramfs. Neither are systemd's.
 */
const OWN = 'arch dpkg dpkg-query kmod mount uname'.split(' ');
/** The folder name for both the downloaded native programs and the diverted originals. */
export const STAND_INS = 'stand-ins';

/**
 * Downloads the native programs, and returns the `mmdebstrap` hooks that swap them in and later restore the originals.
 * Returns no hooks if the build is not emulated.
 */
export async function standIns(
  recipe: Recipe,
  work: string,
  mirror: string | null,
  signal: AbortSignal,
): Promise<readonly string[]> {
  if (process.arch !== 'x64' || recipe.architecture !== 'arm64') return [];
  const from = join(work, STAND_INS);
  const words = [
    '--variant=extract',
    '--architectures=amd64',
    '--components=main',
    `--include=${PACKAGES.join(',')}`,
    recipe.debian,
    from,
  ];
  await useTool(['mmdebstrap', ...words, ...(mirror === null ? [] : [mirror])], { signal });
  return [`--extract-hook=from='${from}'; ${bringScript}`, `--customize-hook=${takeAwayScript}`];
}

/**
 * A script that puts the native programs into the system being built, `$1`. Each architecture's loader and libraries
 * have their own folders, so they do not conflict.
 */
const bringScript = `set -e
mkdir -p "$1/${STAND_INS}" "$1/usr/lib64"
cp -a "$from/usr/lib/x86_64-linux-gnu" "$1/usr/lib/"
cp -L "$from/usr/lib/x86_64-linux-gnu/ld-linux-x86-64.so.2" "$1/usr/lib64/"
ln -s usr/lib64 "$1/lib64"
# Whatever is called so in a folder of a processor is copied into the start-up files.
mv "$1"/usr/lib/x86_64-linux-gnu/libkmod.so.* "$1/usr/lib/"
put() {
  mkdir -p "$1/\${3%/*}" "$1/${STAND_INS}/\${3%/*}"
  if [ -e "$1/$3" ]; then mv "$1/$3" "$1/${STAND_INS}/$3"; fi
  cp "$2" "$1/$3"
  printf '/%s\\n/${STAND_INS}/%s\\n:\\n' "$3" "$3" >> "$1/var/lib/dpkg/diversions"
}
for path in "$from"/usr/bin/*; do
  case " ${OWN.join(' ')} " in *" \${path##*/} "*) continue;; esac
  if grep -q libsystemd- "$path"; then continue; fi
  if [ ! -L "$path" ] && [ "$(head -c 4 "$path" | tail -c 3)" = ELF ]; then put "$1" "$path" "usr/bin/\${path##*/}"; fi
done
put "$1" "$from/usr/bin/kmod" usr/sbin/depmod
put "$1" "$from/usr/bin/systemd-hwdb" usr/bin/systemd-hwdb
put "$1" "$from/usr/lib/dracut/dracut-install" usr/lib/dracut/dracut-install`;

const takeAwayScript = `set -e
cd "$1/${STAND_INS}"; find . ! -type d | while read -r path; do mv "$path" "$1/$path"; done; cd /
: > "$1/var/lib/dpkg/diversions"; rm -f "$1/var/lib/dpkg/diversions-old"
rm -r "$1"/usr/lib/libkmod.so.* "$1/${STAND_INS}" "$1/usr/lib/x86_64-linux-gnu" "$1/lib64" "$1/usr/lib64"
chroot "$1" ldconfig`;
