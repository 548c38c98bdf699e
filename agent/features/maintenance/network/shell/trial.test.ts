import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { TRIAL } from './scripts.ts';

const CMDLINE = 'boot/firmware/cmdline.txt';
const PI_OS = { 'etc/rpi-issue': '' };
const ROOT = 'console=tty1 root=PARTUUID=01234567-02';
const COUNTRY = 'cfg80211.ieee80211_regdom';

/** Sets the country to NO in a folder with these files. `sync` is the body of the function that replaces that program. */
function setCountry(files, sync = 'echo "sync $*"') {
  const root = mkdtempSync(join(tmpdir(), 'trial-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  const stubs = `iw() { echo "iw $*"; }; sync() { ${sync}; }\n`;
  const script = stubs + TRIAL.replaceAll(/(?<=[ =])\/(?=etc|boot|var)/g, `${root}/`);
  // A revert calls it in a condition, which turns off `set -e`.
  const printed = execFileSync('sh', ['-euc', script, 'sh', 'eval', 'set_country NO || echo failed']);
  return { calls: String(printed).replaceAll(`${root}/`, ''), cmdline: readFileSync(join(root, CMDLINE), 'utf8') };
}

test.each([
  ['no country', `${ROOT}\n`, `${ROOT} ${COUNTRY}=NO\n`],
  ['no line end', ROOT, `${ROOT} ${COUNTRY}=NO`],
  ["Imager's country", `${ROOT} ${COUNTRY}=GB ds=nocloud;i=a\n`, `${ROOT} ds=nocloud;i=a ${COUNTRY}=NO\n`],
  ['two countries', `${COUNTRY}=US ${ROOT} ${COUNTRY}=GB\n`, `${ROOT} ${COUNTRY}=NO\n`],
  ['a line end from Windows', `${ROOT} ${COUNTRY}=GB \r\n`, `${ROOT} ${COUNTRY}=NO\n`],
  ['a second line, which the firmware ignores', `${ROOT}\n# a note\n`, `${ROOT} ${COUNTRY}=NO\n# a note\n`],
])('a cmdline.txt with %s gets the Wi-Fi country once, and keeps the rest', (_, before, after) => {
  expect(setCountry({ ...PI_OS, [CMDLINE]: before }).cmdline).toBe(after);
});

test('the new cmdline.txt is flushed before and after it gets its name', () => {
  const { calls } = setCountry({ ...PI_OS, [CMDLINE]: ROOT });
  expect(calls).toMatch(new RegExp(`^sync ${CMDLINE}.new\nsync -f ${CMDLINE}\n[^]*iw reg set NO\n$`));
});

test('cmdline.txt stays if the card does not take the new one', () => {
  expect(setCountry({ ...PI_OS, [CMDLINE]: ROOT }, 'false')).toEqual({ calls: 'failed\n', cmdline: ROOT });
});

test.each([
  ['on another system', { [CMDLINE]: ROOT }],
  ['if it names no root file system', { ...PI_OS, [CMDLINE]: 'console=tty1' }],
])('cmdline.txt is left alone %s', (_, files) => {
  expect(setCountry(files)).toEqual({ calls: expect.stringContaining('iw reg set NO'), cmdline: files[CMDLINE] });
});
