/** The real apt and dpkg, on a tree of their own. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { indexPackages, PACKAGE_FUNCTION } from '#test/kit/debian-packages.ts';
import { aptPackages } from './packages.ts';

vi.mock('../workloads/root-unit.ts', async (original) => ({ ...(await original()), hasSystemd: () => false }));

function system() {
  const root = mkdtempSync(join(tmpdir(), 'apt-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const variables = [
    `APT_CONFIG=${root}/apt.conf`,
    `APT_LOCK=${root}/lock`,
    `DPKG_ADMINDIR=${root}/var/lib/dpkg`,
    `HOME=${root}`,
  ];
  const sh = (script) =>
    execFileSync('env', [...variables, 'sh', '-ec', `${PACKAGE_FUNCTION}\n${script}`], { cwd: root, stdio: 'pipe' });
  sh(`mkdir -p etc/apt/apt.conf.d etc/apt/preferences.d var/lib/dpkg/updates var/lib/apt var/cache/apt var/log/apt
    touch var/lib/dpkg/status; echo log=/dev/null >.dpkg.cfg
    echo 'Dir "${root}"; APT::Sandbox::User root; Dpkg::Use-Pty false;' >apt.conf
    echo 'deb [trusted=yes] file:${root} ./' >etc/apt/sources.list`);
  const publish = (script) => (sh(script), indexPackages(root));
  const open = () => aptPackages({ stateDirectory: root, runDirectory: root }, variables);
  return { root, sh, publish, open, apt: open() };
}

describe.skipIf(!existsSync('/usr/bin/apt-get') || process.getuid() !== 0)('apt', () => {
  test('updates once, names what is kept back, and removes nothing but old kernels', async () => {
    const { root, sh, publish, open, apt } = system();
    const names = ['lamp', 'held', 'unused', 'linux-image-5.1.0-amd64'];
    await publish(`for name in ${names.join(' ')}; do package $name 1 true; done; dpkg -i *.deb
      apt-mark auto unused linux-image-5.1.0-amd64
      package lamp 2 'mkdir ${root}/once'; package held 2 true absent`);
    expect(await apt.countUpdates([])).toBeNull();
    expect(await apt.download([])).toEqual({ count: 1, keptBack: ['held'], isUnfinished: false });
    expect(await apt.countUpdates(['lamp'])).toBe(1);
    await apt.upgrade([]);
    await open().upgrade([]);
    expect(String(sh('dpkg-query -W lamp'))).toBe('lamp\t2\n');
    expect(await apt.missing(names)).toEqual(['linux-image-5.1.0-amd64']);
  });

  test('repairs a dpkg that was killed while it configured or unpacked', async () => {
    const { root, sh, publish, apt } = system();
    await publish(`package lamp 1 '! mkdir ${root}/once || kill -9 $PPID'; package fan 1 true; ! dpkg -i lamp.deb`);
    expect(await apt.missing(['lamp'])).toEqual(['lamp']);
    await apt.install(['fan']);
    expect(await apt.missing(['lamp', 'fan'])).toEqual([]);
    sh(`sed -i 's/ok installed/reinstreq half-installed/' var/lib/dpkg/status`);
    await apt.repair();
    expect(await apt.missing(['lamp', 'fan'])).toEqual([]);
  });

  test('fails with the cause, and lets a later version replace a package that cannot be configured', async () => {
    const { sh, publish, apt } = system();
    await expect(apt.download([])).rejects.toThrow('Failed to fetch');
    await publish('package lamp 1 true; dpkg -i lamp.deb; package lamp 2 false');
    await apt.download([]);
    await expect(apt.upgrade([])).rejects.toThrow('apt exited with code 100: lamp could not be configured');
    sh('rm packages/code; echo 4194300 >packages/pid');
    await expect(apt.upgrade([])).rejects.toThrow('interrupted');
    await publish('package lamp 3 true');
    await apt.download([]);
    await apt.upgrade([]);
    expect(await apt.missing(['lamp'])).toEqual([]);
  });
});
