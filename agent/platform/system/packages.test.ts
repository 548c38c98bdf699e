/** The real apt and dpkg, on a tree of their own. */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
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
    expect(await apt.download([])).toEqual({
      count: 1,
      keptBack: ['held'],
      isUnfinished: false,
      skippedSources: [],
      digest: hash('sha256', 'lamp (2)'),
    });
    expect(await apt.countUpdates(['lamp'])).toBe(1);
    await apt.upgrade([]);
    await open().upgrade([]);
    expect(String(sh('dpkg-query -W lamp'))).toBe('lamp\t2\n');
    expect(await apt.missing(names)).toEqual(['linux-image-5.1.0-amd64']);
  });

  test('leaves out a source that has gone, with the packages that it offered', async () => {
    const { root, sh, publish, apt } = system();
    const server = createServer(
      (request, response) =>
        void readFile(join(root, 'gone', request.url)).then(
          (bytes) => response.end(bytes),
          () => response.writeHead(404).end(),
        ),
    ).listen(0, '127.0.0.1');
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    const address = `http://127.0.0.1:${server.address().port}`;
    await publish(`package lamp 1 true; package fan 1 true; dpkg -i *.deb; package lamp 2 true
      echo 'Acquire::http::Proxy "DIRECT"; APT::Architecture amd64; APT::Architectures amd64;' >>apt.conf
      echo 'deb [trusted=yes] ${address} old main' >>etc/apt/sources.list
      mkdir -p gone/dists/old/main/binary-amd64; cd gone; package fan 2 true`);
    await indexPackages(join(root, 'gone'));
    sh(`cd gone/dists/old; mv ../../Packages main/binary-amd64; list=main/binary-amd64/Packages
      printf 'Date: %s\\nSHA256:\\n %s %s %s\\n' "$(date -Ru)" $(sha256sum <$list | cut -c -64) $(stat -c %s $list) $list >Release`);
    expect(await apt.download([])).toMatchObject({ count: 2, skippedSources: [] });

    sh('rm -r gone var/cache/apt/archives/*.deb');
    expect(await apt.download([])).toMatchObject({ count: 1, skippedSources: [`${address} old`] });
    await apt.upgrade([]);
    expect(String(sh('dpkg-query -W fan lamp'))).toBe('fan\t1\nlamp\t2\n');
    expect(String(sh('cat var/lib/apt/robonet-failed-sources'))).toBe(`${address} old\n`);
    sh('sed -i /http/d etc/apt/sources.list');
    await apt.download([]);
    expect(existsSync(join(root, 'var/lib/apt/robonet-failed-sources'))).toBe(false);
  });

  test('a source without a Release file works, although apt fails to fetch its compressed lists', async () => {
    const { root, publish, apt } = system();
    await publish(`package lamp 1 true; dpkg -i *.deb; package lamp 2 true
      echo 'Acquire::GzipIndexes true; Acquire::Languages none;' >>apt.conf
      echo 'deb file:${root}/gone old main' >>etc/apt/sources.list`);
    expect(await apt.download([])).toMatchObject({ count: 1, skippedSources: [`file:${root}/gone old`] });
  });

  test('a shim that refuses the firmware is left out until its next version', async () => {
    const { root, sh, publish, apt } = system();
    await publish(`package lamp 1 true; package shim-signed 1 true; dpkg -i *.deb; package lamp 2 true
      package shim-signed 2 true; dpkg-deb -R shim-signed.deb shim; cp /bin/false shim/DEBIAN/preinst; dpkg-deb -b shim shim-signed.deb`);
    await apt.download([]);
    expect(await apt.upgrade([])).toEqual(['shim-signed']);
    expect(String(sh('dpkg-query -W lamp shim-signed; dpkg --audit'))).toBe('lamp\t2\nshim-signed\t1\n');
    expect(await apt.download([])).toMatchObject({ count: 0 });
    const pin = 'etc/apt/preferences.d/robonet-refused-shim';
    expect(String(sh(`cat ${pin}`))).toContain('Pin: version 2\n');
    await publish('package shim-signed 3 true');
    expect(await apt.download([])).toMatchObject({ count: 1 });
    expect(await apt.upgrade([])).toEqual([]);
    expect(existsSync(join(root, pin))).toBe(false);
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
