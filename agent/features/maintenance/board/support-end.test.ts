import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { pack } from '#agent/platform/codec/payload.ts';
import { bootLoaderProblems } from './boot-loader.ts';
import { sourceProblems } from './package-sources.ts';
import { supportProblems } from './support-end.ts';

const TRIXIE = 'PRETTY_NAME="Debian 13"\nVERSION_ID="13"\nVERSION_CODENAME=trixie\nID=debian\n';
const PC = { '/etc/os-release': TRIXIE };
const KERNEL = '/etc/apt/preferences.d/kernel';
const PI = { ...PC, [KERNEL]: readFileSync(`images/raspberry-pi/base${KERNEL}`, 'utf8') };

function problemsOn(files, date, accepted = []) {
  const platform = {
    clock: { wall: () => Date.parse(date) },
    members: { self: () => ({ name: 'shed' }) },
    store: { raw: { local: { get: () => ({ value: pack(accepted) }) } } },
  };
  const facts = { text: (path) => files[path] ?? null };
  return [
    ...supportProblems(platform, facts),
    ...sourceProblems(platform, facts),
    ...bootLoaderProblems(platform, facts),
  ];
}

test.each([
  [PC, '2029-12-01', undefined],
  [PC, '2030-01-01', 'Debian 13 gets security updates only until 2030-06-30'],
  [PC, '2030-07-02', 'Debian 13 has had no security updates since 2030-06-30'],
  [PI, '2028-02-01', undefined],
  [PI, '2028-02-10', 'the kernel of Debian 13 gets security updates only until 2028-08-09'],
  [
    { '/etc/os-release': 'ID=fedora\nVERSION_ID=44\nSUPPORT_END=2027-05-19' },
    '2027-01-01',
    'fedora 44 gets security updates only until 2027-05-19',
  ],
  [{ '/etc/os-release': 'ID=arch' }, '2040-01-01', undefined],
])('the end of support, case %#', (files, date, text) => {
  expect(problemsOn(files, date)[0]?.text).toBe(text);
});

test('a failed package source is a warning until it is accepted', () => {
  const files = { '/var/lib/apt/robonet-failed-sources': 'http://deb.example/debian trixie-backports' };
  const [{ text, risks }] = problemsOn(files, '2027-01-01');
  expect(text).toContain('http://deb.example/debian trixie-backports failed');
  expect(problemsOn(files, '2027-01-01', risks)).toEqual([]);
});

test.each([
  [
    'shim 1.48 refused to install',
    (version) => ({ '/etc/apt/preferences.d/robonet-refused-shim': `Package: shim-signed\nPin: version ${version}\n` }),
  ],
  [
    'the firmware did not start the new shim',
    (version) => ({ '/var/lib/robonet-system/refused-loaders': '', '/var/lib/robonet-system/tried-loaders': version }),
  ],
])('"%s" is a warning until that version is accepted', (cause, filesOf) => {
  const [{ text, risks }] = problemsOn(filesOf('1.48'), '2027-01-01');
  expect(text).toContain(cause);
  expect(problemsOn(filesOf('1.48'), '2027-01-01', risks)).toEqual([]);
  expect(problemsOn(filesOf('1.49'), '2027-01-01', risks)).toHaveLength(1);
});

test('an accepted warning returns when support has ended', () => {
  const [{ risks }] = problemsOn(PC, '2030-01-01');
  expect(problemsOn(PC, '2030-06-01', risks)).toEqual([]);
  expect(problemsOn(PC, '2030-08-01', risks)).toHaveLength(1);
});

test("the end of support is known for the images' Debian release", () => {
  for (const recipe of ['raspberry-pi', 'mini-pc'])
    expect(JSON.parse(readFileSync(`images/${recipe}/recipe.json`, 'utf8')).debian).toBe('trixie');
});
