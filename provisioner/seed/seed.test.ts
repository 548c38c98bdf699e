import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { readSeed, seedComplaint } from './seed.ts';

const key = `ssh-ed25519 ${'A'.repeat(68)} me@laptop`;

function complaint(text: string): string {
  const reading = readSeed(text);
  return reading.kind === 'bad' ? seedComplaint(reading) : 'no complaint';
}

describe('robonet.yaml', () => {
  it('takes every documented setting, also from a Windows editor', () => {
    const text = `\ufeffmesh: home\r\nname: attic-pi\r\nwifi:\r\n  country: DE\r\n  network: "Café: 2"\r\n  password: "correct horse"\r\nssh_key: ${key}\r\ntime_zone: Europe/Berlin\r\nlabels: {room: attic}\r\npeers: [192.168.1.20]\r\n`;
    expect(readSeed(text)).toEqual({
      kind: 'seed',
      seed: {
        mesh: 'home',
        name: 'attic-pi',
        wifi: { country: 'DE', network: 'Café: 2', password: 'correct horse' },
        ssh_key: [key],
        time_zone: 'Europe/Berlin',
        labels: { room: 'attic' },
        peers: ['192.168.1.20'],
      },
    });
  });

  it('takes other letter cases and common names of keys', () => {
    expect(
      readSeed('Hostname: Attic\nTimezone: america/new_york\nWi-Fi: {Country: uk, SSID: Home, psk: quince2031}\n'),
    ).toEqual({
      kind: 'seed',
      seed: {
        name: 'Attic',
        time_zone: 'America/New_York',
        wifi: { country: 'GB', network: 'Home', password: 'quince2031' },
      },
    });
  });

  it('takes the example of the guide', () => {
    const [, text] = /```yaml\n([^`]+)/.exec(
      readFileSync(new URL('../../docs/guides/raspberry-pi.md', import.meta.url), 'utf8'),
    )!;
    expect(readSeed(text!)).toMatchObject({ seed: { wifi: { network: 'Flat #12', password: '!Quince2031' } } });
  });

  it('may be empty, all comments, or have keys without a value', () => {
    expect(readSeed('')).toEqual({ kind: 'seed', seed: {} });
    expect(readSeed('# nothing\ninvitation:\nwifi:\n')).toEqual({ kind: 'seed', seed: {} });
  });

  it('takes numbers as they are written: a password of digits needs no quotation marks', () => {
    expect(readSeed('name: 42\nwifi: {country: NO, network: 007, password: 0123456789}\n')).toEqual({
      kind: 'seed',
      seed: { name: '42', wifi: { country: 'NO', network: '007', password: '0123456789' } },
    });
  });

  it.each([
    [
      'a slip in a key',
      'mesh: home\n\n# key\ninvitaton: x\n',
      "seed error, line 4: unknown setting 'invitaton'; did you mean invitation?",
    ],
    ['a tab', 'wifi:\n\tcountry: DE\n', 'seed error, line 2: a tab'],
    ['an open quotation mark', 'name: "attic\n', 'seed error, line'],
    [
      'half an invitation',
      'invitation: rnj1.gqFt\n',
      'seed error, line 1: invitation: this is not allowed; expected an invitation, whole',
    ],
    [
      'a time zone that does not exist',
      'name: a\ntime_zone: Europe/Berln\n',
      'seed error, line 2: time_zone: this is not allowed; expected a time zone',
    ],
    [
      'a password that is too short',
      'wifi:\n  country: DE\n  network: x\n  password: short\n',
      'seed error, line 4: wifi.password: this is not allowed',
    ],
    ['a list instead of settings', '- a\n', 'seed error, line 1: expected settings'],
  ])('%s is named with its line', (_name, text, message) => {
    expect(complaint(text)).toContain(message);
  });

  it('complaints repeat no secret, whatever is wrong', () => {
    const secret = 'hunter2hunter2';
    for (const text of [
      `wifi: {country: DE, network: x, password: "${secret}\u0007"}`,
      `wifi:\n  country: DE\n  network: x\n  password ${secret}: ${secret}\n`,
      `wifi:\n  country: DE\n  password: "${secret}\n`,
      `invitation: rnj1.${secret}\n`,
      `name: a\n  ${secret}\n`,
      `name: *${secret}\n`,
      `- ${secret}`,
      `name: '${secret}' ${secret}\n`,
    ]) {
      expect(readSeed(text).kind, text).toBe('bad');
      expect(complaint(text)).not.toContain(secret);
    }
  });

  it('keeps valid Wi-Fi settings although the rest of the file is invalid', () => {
    const text = 'nme: attic\nwifi: {country: DE, network: home, password: short}\nssh_key: nonsense\n';
    expect(readSeed(text)).toMatchObject({ kind: 'bad', reachable: { ssh_key: undefined, wifi: undefined } });
    const sound = readSeed('nme: attic\nwifi: {country: DE, network: home, password: "12345678901"}\n');
    expect(sound).toMatchObject({ kind: 'bad', line: 1, reachable: { wifi: { network: 'home' } } });
    const broken = readSeed('wifi:\n  country: DE\n  network: home\n  password: "12345678"\nname: "attic\n');
    expect(broken).toMatchObject({ kind: 'bad', reachable: { wifi: { network: 'home' } } });
  });
});
