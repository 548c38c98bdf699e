/**
 * The slow part of an image: a Debian system with its boards' kernel and boot files, laid out on a disk. `mmdebstrap` builds it once from Debian packages, and
 * it is cached under the hash of its inputs.
 */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, readFile, rename, rm, statfs, symlink, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { checkBoards } from './board-check.ts';
import { layOutDisk } from './disk-layout.ts';
import { expectToRun } from './foreign.ts';
import { type Recipe, type RecipeTree, secondsOf } from './recipes.ts';
import { STAND_INS, standIns } from './stand-ins.ts';
import { useTool } from './tools.ts';

/** Bump when the code below changes what ends up in the system. */
const REVISION = 4;
const BUILD_MS_MAX = 3 * 3_600_000;
/**
 * The tmpfs in which the system is unpacked. The files are traversed twice, and tmpfs lists them in the same order on
 * every machine.
 */
const MEMORY = '/dev/shm';
const COMPONENTS = 'main non-free-firmware';
const UNPACKED_BYTES_MAX = 2.5 * 1024 ** 3;

export interface BaseOptions {
  /** A mirror of Debian, or a dated snapshot of one, instead of apt's own default. */
  readonly mirror: string | null;
  readonly progress: (text: string) => void;
  readonly signal: AbortSignal;
}

export interface Base {
  /** The path of the disk image, with the boot partition and the root file system but without the agent. */
  readonly disk: string;
  /** The path of a file that lists the installed packages, one `package version` per line. */
  readonly packages: string;
}

/** Returns the folder in which base images and their build logs are cached. */
export function imageCache(): string {
  return join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'robonet', 'images');
}

/** Returns the cache key of a base image: a hash of everything that goes into it. */
export function baseKey(recipe: Recipe, mirror: string | null): string {
  const { architecture, debian, backports, date, packages, boot, boards } = recipe;
  const inputs = {
    REVISION,
    architecture,
    debian,
    backports,
    date,
    packages,
    boot,
    boards,
    base: [...recipe.base],
    mirror: mirror === null ? null : [mirror, securitySourceScript(recipe)],
  };
  return createHash('sha256').update(JSON.stringify(inputs)).digest('hex').slice(0, 16);
}

/** Returns the base image of a recipe, and builds it first if it is not cached. */
export async function baseOf(recipe: Recipe, options: BaseOptions): Promise<Base> {
  const cache = imageCache();
  const finished = join(cache, `${recipe.id}-${baseKey(recipe, options.mirror)}`);
  const base = { disk: join(finished, 'disk.img'), packages: join(finished, 'packages.txt') };
  if (existsSync(finished)) return base;
  await expectToRun(recipe.architecture);
  await mkdir(cache, { recursive: true });
  const work = await mkdtemp(join(cache, 'unfinished-'));
  const unpacked = await mkdtemp(join(await placeToUnpack(cache, options), 'robonet-'));
  try {
    options.progress(`building the Debian system for ${recipe.id}: once, 5 to 30 minutes`);
    await bootstrap(recipe, work, dirname(unpacked), options);
    const { root, fat } = await unpack(join(work, 'system.tar'), unpacked);
    checkBoards(recipe, { root, fat });
    await writeFile(join(work, 'packages.txt'), installed(await readFile(join(root, 'var/lib/dpkg/status'), 'utf8')));
    await layOutDisk({ disk: join(work, 'disk.img'), root, fat, date: recipe.date });
    await rm(join(work, 'system.tar'));
    await rename(work, finished).catch((error: unknown) => {
      // Another command may have built the same system in the meantime.
      if (!existsSync(finished)) throw error;
    });
  } finally {
    await rm(work, { recursive: true, force: true });
    await rm(unpacked, { recursive: true, force: true });
  }
  return base;
}

async function bootstrap(recipe: Recipe, work: string, place: string, { mirror, signal }: BaseOptions): Promise<void> {
  const before = join(work, 'before');
  await writeTree(recipe.base, before);
  const helpers = await standIns(recipe, work, mirror, signal);
  // Backports are in the same archive, so their source line is derived from apt's existing line.
  const withBackports = `sed -n 's/ ${recipe.debian} / ${recipe.debian}-backports /p' "$1/etc/apt/sources.list" >> "$1/etc/apt/sources.list.d/backports.list"`;
  const argv = [
    'mmdebstrap',
    `--architectures=${recipe.architecture}`,
    '--variant=apt',
    `--components=${COMPONENTS}`,
    `--include=${recipe.packages.join(',')}`,
    `--setup-hook=cp -r --no-preserve=ownership '${before}/.' "$1/"`,
    `--setup-hook=${prepareScript}`,
    ...(recipe.backports ? [`--setup-hook=${withBackports}`] : []),
    ...helpers,
    ...(recipe.boot === 'grub' ? [`--customize-hook=${grubScript}`] : []),
    ...(mirror === null ? [] : [`--customize-hook=${securitySourceScript(recipe)}`]),
    `--customize-hook=${finishScript}`,
    recipe.debian,
    join(work, 'system.tar'),
    ...(mirror === null ? [] : [mirror]),
  ];
  // Errors of a long build are buried in its output, so keep the whole log until the next build.
  const log = join(imageCache(), `${recipe.id}.log`);
  try {
    const logged = [
      'sh',
      '-c',
      'log=$1; shift; "$@" > "$log" 2>&1',
      'sh',
      log,
      'setpriv',
      '--pdeathsig',
      'TERM',
      ...argv,
    ];
    // Build in tmpfs to avoid a disk sync after every file.
    const env = { SOURCE_DATE_EPOCH: String(secondsOf(recipe.date)), ...(place === MEMORY ? { TMPDIR: MEMORY } : {}) };
    await useTool(logged, { timeoutMs: BUILD_MS_MAX, signal, env });
  } catch (error) {
    if (!isFault(error, ERROR_CODE.imageToolFailed)) throw error;
    const lines = (await readFile(log, 'utf8')).split('\n');
    const complaint =
      lines.find((line) => /^(dpkg: error|E: )/.test(line)) ?? lines.findLast((line) => line !== '') ?? '';
    throw new Fault(
      ERROR_CODE.imageToolFailed,
      `building the Debian system failed: ${complaint.slice(0, 300)}; the full log is ${log}`,
      { cause: error },
    );
  }
  for (const folder of [before, join(work, STAND_INS)]) await rm(folder, { recursive: true, force: true });
}

/**
 * Returns a script that adds Debian's security source to apt. With a mirror, `mmdebstrap` names no other source, and
 * the system would never get a security update. The script runs after the installation, so that the build needs only
 * the mirror, and a dated snapshot gives the same bytes.
 */
function securitySourceScript({ debian }: Recipe): string {
  const source = `deb http://security.debian.org/debian-security ${debian}-security ${COMPONENTS}`;
  return `echo '${source}' >>"$1/etc/apt/sources.list"`;
}

/** Empty host keys keep the SSH package from generating some, which takes minutes under emulation and would give all boards the same keys. */
const prepareScript = `mkdir -p "$1/boot/firmware" "$1/etc/ssh"; for kind in rsa ecdsa ed25519; do : > "$1/etc/ssh/ssh_host_\${kind}_key"; : > "$1/etc/ssh/ssh_host_\${kind}_key.pub"; done`;

/** Installs Debian's signed UEFI boot loaders and a BIOS build of GRUB. The agent renews them from these packages. */
const grubScript = `set -e
boot="$1/boot/firmware/EFI/BOOT"; config="$1/boot/firmware/EFI/debian"
mkdir -p "$boot" "$config" "$1/boot/bios"
cp "$1/usr/lib/shim/shimx64.efi.signed" "$boot/BOOTX64.EFI"
cp "$1/usr/lib/grub/x86_64-efi-signed/grubx64.efi.signed" "$boot/grubx64.efi"
cp "$1/usr/lib/grub/i386-pc/boot.img" "$1/boot/bios/boot.img"
chroot "$1" grub-mkimage --format=i386-pc --output=/boot/bios/core.img --prefix='(hd0,msdos1)/EFI/debian' biosdisk part_msdos fat ext2 normal configfile linux search search_label test echo
printf '%s\\n' 'search --no-floppy --label --set=root robonet-root' 'linux /vmlinuz root=LABEL=robonet-root rootwait fsck.repair=yes console=ttyS0,115200 console=tty0' 'initrd /initrd.img' 'boot' > "$config/grub.cfg"`;

/** Removes per-machine files, which each board regenerates. SSH stays off until a seed enables it. */
const finishScript = `rm -f "$1"/etc/ssh/ssh_host_* "$1"/etc/systemd/system/*.wants/ssh.service "$1/var/lib/systemd/random-seed" "$1/etc/hostname" "$1/etc/resolv.conf"; : > "$1/etc/machine-id"; ln -s ../run/systemd/resolve/stub-resolv.conf "$1/etc/resolv.conf"`;

/**
 * Extracts the system with its file owners, and moves the boot partition's files to a separate folder. Returns both
 * folders.
 */
async function unpack(tar: string, place: string): Promise<{ readonly root: string; readonly fat: string }> {
  const root = join(place, 'root');
  await mkdir(root);
  await useTool([
    'tar',
    '--extract',
    '--preserve-permissions',
    '--numeric-owner',
    '--exclude=./dev/*',
    '--file',
    tar,
    '--directory',
    root,
  ]);
  const fat = join(place, 'fat');
  await rename(join(root, 'boot/firmware'), fat);
  await mkdir(join(root, 'boot/firmware'));
  return { root, fat };
}

async function placeToUnpack(cache: string, { progress }: BaseOptions): Promise<string> {
  const free = existsSync(MEMORY) ? await statfs(MEMORY) : null;
  if (free !== null && free.bavail * free.bsize > UNPACKED_BYTES_MAX) return MEMORY;
  progress(
    `${MEMORY} is too small to unpack in: the image will work, but its bytes may differ from those of another machine`,
  );
  return cache;
}

/** Write files of a recipe below a folder. */
export async function writeTree(tree: RecipeTree, folder: string): Promise<void> {
  for (const [path, entry] of tree) {
    const full = join(folder, path);
    await mkdir(dirname(full), { recursive: true });
    if ('link' in entry) await symlink(entry.link, full);
    else {
      await writeFile(full, entry.text);
      await chmod(full, entry.executable ? 0o755 : 0o644);
    }
  }
}

function installed(status: string): string {
  const packages = status.split('\n\n').flatMap((entry) => {
    const name = /^Package: (.+)$/m.exec(entry)?.[1];
    return name === undefined || !/^Status: .* installed$/m.test(entry)
      ? []
      : [`${name} ${/^Version: (.+)$/m.exec(entry)?.[1] ?? ''}`];
  });
  return `${packages.sort().join('\n')}\n`;
}
