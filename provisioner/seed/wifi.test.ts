import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { isThere } from '#scripts/toolchain/needs.mjs';
import { readSeed } from './seed.ts';
import { seedText } from './seed-text.ts';
import { wpaSupplicantConfig } from './wifi.ts';

const folder = mkdtempSync(join(tmpdir(), 'wifi-'));
afterAll(() => rmSync(folder, { recursive: true }));

const typed = (network: string, password: string) =>
  `wifi:\n  country: de\n  network: ${network}\n  password: ${password}\n`;
const spaced = (hex: string) => hex.replace(/..(?!$)/g, '$& ');

/** What wpa_supplicant parsed. It exits after reading the file, because the driver does not exist. */
function parsedBySupplicant(text: string): string {
  const reading = readSeed(text);
  if (reading.kind === 'bad') throw new Error(reading.text);
  expect(readSeed(seedText(reading.seed))).toMatchObject({ seed: reading.seed });
  writeFileSync(join(folder, 'wpa.conf'), wpaSupplicantConfig(reading.seed.wifi!));
  const { stdout } = spawnSync(
    '/sbin/wpa_supplicant',
    ['-ddd', '-K', '-i', 'absent0', '-D', 'absent', '-c', join(folder, 'wpa.conf')],
    { encoding: 'utf8' },
  );
  expect(stdout).not.toMatch(/Line \d+:|Failed to read or parse/);
  expect(stdout).toContain("country='DE'");
  return stdout;
}

describe.skipIf(!isThere('wpa_supplicant'))('wpa_supplicant reads the typed name and password', () => {
  it.each([
    ['!Old Orchard', '!Quince2031'],
    ['[Home]', '&Quince2031'],
    ['Café: 2', 'Grüße2031'],
    ['a"}', 'x"#}{ \\ yz'],
    ['007', '0123456789'],
    ['null', "*it's: mine"],
    ['🏠', '@home%2031'],
  ])('%s with %s', (network, password) => {
    const parsed = parsedBySupplicant(typed(network, password));
    const key = /^\tpsk=(\w+)/m.exec(execFileSync('wpa_passphrase', [network, password], { encoding: 'utf8' }))![1]!;
    for (const hex of [key, Buffer.from(network).toString('hex'), Buffer.from(password).toString('hex')])
      expect(parsed).toContain(spaced(hex));
    expect(parsed).toMatch(/Priority group 1\s+id=0.*\s+Priority group 0\s+id=1/);
  });

  it('a raw key, a short WPA3 password and an open network', () => {
    expect(parsedBySupplicant(typed('Home', '5e'.repeat(32)))).toContain(spaced('5e'.repeat(32)));
    expect(parsedBySupplicant(`${typed('Home', 'abc')}  security: WPA3\n`)).toContain('61 62 63');
    expect(parsedBySupplicant(typed('Home', '""'))).toContain('key_mgmt: 0x4');
  });
});

it.each([
  ['Flat #12', 'quince2031', 3],
  ['Home', '#Quince2031', 4],
  ['Home', 'quince jam #42', 4],
])('%s with %s is ambiguous and sets up no network', (network, password, line) => {
  expect(readSeed(typed(network, password))).toMatchObject({
    kind: 'bad',
    line,
    text: expect.stringContaining('quotes'),
    reachable: { wifi: undefined },
  });
});

it('a password at the wrong indentation does not make an open network', () => {
  expect(readSeed('wifi:\n  country: DE\n  network: Home\npassword: quince2031\n')).toMatchObject({
    line: 4,
    reachable: { wifi: undefined },
  });
});

it('a comment after a name is dropped with a warning', () => {
  expect(readSeed(typed('Home # upstairs', 'quince2031'))).toMatchObject({
    seed: { wifi: { network: 'Home' } },
    warnings: [expect.stringContaining('line 3')],
  });
});
