/** Packages without files, and a flat apt repository for them. */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

/** Defines `package NAME VERSION SCRIPT [DEPENDS]`, which writes NAME.deb. Its configuration and its removal run the script. */
export const PACKAGE_FUNCTION = `package() (
  umask 022; tree=$(mktemp -d); chmod 755 $tree; mkdir $tree/DEBIAN
  printf 'Package: %s\\nVersion: %s\\nArchitecture: all\\nMaintainer: none\\nDepends: %s\\nDescription: a test\\n' $1 $2 "\${4:-}" >$tree/DEBIAN/control
  printf '#!/bin/sh -e\\n[ $1 != upgrade ] || exit 0\\n%s\\n' "$3" | tee $tree/DEBIAN/postinst >$tree/DEBIAN/postrm
  chmod 755 $tree/DEBIAN/post*; dpkg-deb -b $tree $1.deb >/dev/null; rm -r $tree
)`;

export async function indexPackages(folder: string): Promise<void> {
  let index = '';
  for (const name of (await readdir(folder)).filter((each) => each.endsWith('.deb'))) {
    const bytes = await readFile(join(folder, name));
    const fields = execFileSync('dpkg-deb', ['--field', join(folder, name)]);
    index += `${fields}Filename: ./${name}\nSize: ${bytes.length}\nSHA256: ${hash('sha256', bytes)}\n\n`;
  }
  await writeFile(join(folder, 'Packages'), index);
}
