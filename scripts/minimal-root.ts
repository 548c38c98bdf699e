/**
 * `node scripts/bootstrap.mjs minimal-root FOLDER` makes a minimal Debian system that has only Node, npm and git, and a
 * fresh clone of this checkout's last commit in `/srv/robonet`. CI runs the project's commands in it, so that a
 * package which they forget to install cannot be found by chance.
 */
import { cp, realpath, symlink } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { bootstrap, SUITES } from '#test/lan/lab/base-tree.ts';
import { runChecked } from '#test/lan/lab/command.ts';

const EXIT_USAGE = 64;
/** What Node needs to start, and git, with which a user has made the clone. */
const PACKAGES = ['libatomic1', 'libstdc++6', 'ca-certificates', 'git'];
const USER = 'tester';
const CLONE = 'srv/robonet';
const project = resolve(import.meta.dirname, '..');

async function installNode(root: string): Promise<void> {
  const npmCommand = (await runChecked(['sh', '-c', 'command -v npm'])).stdout.trim();
  const npmFolder = dirname(dirname(await realpath(npmCommand)));
  await cp(process.execPath, join(root, 'usr/local/bin/node'));
  await cp(npmFolder, join(root, 'usr/local/lib/node_modules/npm'), { recursive: true });
  await symlink('../lib/node_modules/npm/bin/npm-cli.js', join(root, 'usr/local/bin/npm'));
}

/** Lets the system reach npm's registry as this machine does, also through a mirror with its own certificate. */
async function copyRegistryAccess(root: string): Promise<void> {
  const registry = (await runChecked(['npm', 'config', 'get', 'registry'])).stdout.trim();
  const authorities = '/etc/ssl/certs/ca-certificates.crt';
  const copiedAuthorities = '/usr/local/share/host-certificates.crt';
  await cp(authorities, join(root, copiedAuthorities));
  const settings = [`registry=${registry}`, `cafile=${copiedAuthorities}`];
  await runChecked(['chroot', root, 'npm', 'config', 'set', '--global', ...settings]);
}

async function makeRoot(root: string): Promise<void> {
  await bootstrap(SUITES[0], root, PACKAGES);
  await installNode(root);
  await copyRegistryAccess(root);
  await runChecked(['chroot', root, 'useradd', '--create-home', USER]);
  await runChecked(['git', 'clone', '--quiet', '--depth=1', `file://${project}`, join(root, CLONE)]);
  await runChecked(['chroot', root, 'chown', '-R', `${USER}:`, `/${CLONE}`]);
}

const [folder] = process.argv.slice(2);
if (folder === undefined) {
  process.stderr.write('usage: node scripts/bootstrap.mjs minimal-root FOLDER\n');
  process.exitCode = EXIT_USAGE;
} else {
  await makeRoot(resolve(folder));
}
