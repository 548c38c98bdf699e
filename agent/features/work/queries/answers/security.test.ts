import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { findOutdated } from '#agent/platform/system/outdated.ts';
import { outdatedRows } from './security.ts';

const outdatedPackages = (options) => findOutdated(options).then(outdatedRows);
const unknown = (why) => [{ finding: 'outdated packages', what: `unknown ${why}`, count: null }];
const record = (version) => `Package: sample\nVersion: ${version}\nArchitecture: all\n`;

test.skipIf(!existsSync('/usr/bin/apt-get'))(
  'pending updates are unknown unless apt has read its lists',
  async () => {
    const root = mkdtempSync(join(tmpdir(), 'apt-'));
    onTestFinished(() => rmSync(root, { recursive: true }));
    for (const folder of ['lists/partial', 'cache', 'source', 'empty'])
      mkdirSync(join(root, folder), { recursive: true });
    const install = (version) =>
      writeFileSync(join(root, 'status'), `${record(version)}Status: install ok installed\n`);
    writeFileSync(join(root, 'sources.list'), `deb [trusted=yes] copy:${root}/source ./\n`);
    writeFileSync(join(root, 'source/Packages'), `${record(2)}Filename: sample.deb\nSize: 1\n`);
    writeFileSync(join(root, 'apt.conf'), `Dir::Etc::parts "${root}/empty";\n`);
    const options = [
      `Dir::Etc::sourcelist=${root}/sources.list`,
      `Dir::Etc::sourceparts=${root}/empty`,
      `Dir::State::lists=${root}/lists`,
      `Dir::State::status=${root}/status`,
      `Dir::Cache=${root}/cache`,
    ].flatMap((option) => ['-o', option]);
    install(1);
    expect(await outdatedPackages(options)).toEqual(unknown('without package lists; run `apt-get update`'));

    // This configuration leaves out the hooks of the system.
    const env = { ...process.env, APT_CONFIG: join(root, 'apt.conf') };
    execFileSync('apt-get', [...options, 'update'], { env, stdio: 'pipe' });
    expect(await outdatedPackages(options)).toEqual([{ finding: 'outdated packages', what: 'all', count: 1 }]);
    install(2);
    expect(await outdatedPackages(options)).toEqual([]);
    utimesSync(join(root, 'lists/partial'), 1, 1);
    expect(await outdatedPackages(options)).toEqual(unknown('with old package lists; run `apt-get update`'));
    execFileSync('apt-get', [...options, 'update'], { env, stdio: 'pipe' });
    expect(await outdatedPackages(options)).toEqual([]);

    // The fix is superseded by a version from another suite, which needs a new package.
    const file = 'Filename: sample.deb\nSize: 1\n';
    mkdirSync(join(root, 'source/stable-security'));
    writeFileSync(join(root, 'source/stable-security/Packages'), record(3) + file);
    writeFileSync(
      join(root, 'source/Packages'),
      `${record(4)}Depends: extra\n${file}\n${record(1).replace('sample', 'extra')}${file}`,
    );
    writeFileSync(join(root, 'sources.list'), `deb [trusted=yes] copy:${root}/source stable-security/\n`, {
      flag: 'a',
    });
    execFileSync('apt-get', [...options, 'update'], { env, stdio: 'pipe' });
    expect(await outdatedPackages(options)).toMatchObject([{ count: 1 }, { finding: 'security updates', count: 1 }]);
    install(3);
    expect(await outdatedPackages(options)).toMatchObject([{ finding: 'outdated packages', count: 1 }]);

    // Without that new package, apt keeps the update back.
    writeFileSync(join(root, 'source/Packages'), `${record(4)}Depends: extra\n${file}`);
    execFileSync('apt-get', [...options, 'update'], { env, stdio: 'pipe' });
    expect(await outdatedPackages(options)).toMatchObject([{ finding: 'outdated packages', count: 1 }]);

    for (const name of readdirSync(join(root, 'lists')).filter((each) => each.includes('Packages')))
      rmSync(join(root, 'lists', name));
    expect(await outdatedPackages(options)).toEqual(unknown('without package lists; run `apt-get update`'));
    writeFileSync(join(root, 'status'), 'damaged: yes\n');
    expect(await outdatedPackages(options)).toEqual(unknown('because apt failed'));
  },
  120_000,
);
