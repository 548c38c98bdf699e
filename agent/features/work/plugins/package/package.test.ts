import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import * as fc from 'fast-check';
import { afterAll, describe, expect, test } from 'vitest';
import { pack } from '#agent/platform/codec/payload.ts';
import { utf8 } from '#core/bytes/bytes.ts';
import { isFault } from '#core/errors/fault.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { formatPublicKey } from '#mesh/driver/operator-key.ts';
import { admit, isGranted } from './admission.ts';
import { encodePackage, packageOf, readFiles, receivePackage } from './package.ts';
import { parseManifest } from './parse-manifest.ts';
import { signFiles } from './signature.ts';

const YAML = 'name: demo\nversion: 1.0.0\nmain: main.js\nskills:\n  demo: Shows it\n';
const parse = (text) => parseManifest(utf8(text));
const filesOf = (extra = '', yaml = YAML) =>
  new Map([
    ['plugin.yaml', utf8(yaml + extra)],
    ['main.js', utf8('code')],
  ]);
const crypto = createNodeCrypto();
const signerOf = (seed) => {
  const key = crypto.signKey(new Uint8Array(32).fill(seed));
  return { publicKey: key.publicKey, sign: async (message) => crypto.sign(key, message) };
};
const ada = signerOf(1);
const eve = signerOf(2);
const key = formatPublicKey(ada.publicKey);
const signed = async (files, expires: Date | null = null, signer = ada) =>
  new Map([...files, ['plugin.sig', await signFiles(files, signer, 'ada', expires)]]) as Map<string, Uint8Array>;
const admitted = (files, status = 'pinned', now: number | null = 1_000) =>
  admit(packageOf(files), status === null ? [] : [{ name: 'Ada', key, status }], now);
const root = mkdtempSync(join(tmpdir(), 'plugin-package-'));
afterAll(() => rmSync(root, { recursive: true }));

describe('the manifest', () => {
  test.each([
    ['CRLF', utf8(YAML.replaceAll('\n', '\r\n'))],
    ['a byte order mark', utf8(`\uFEFF${YAML}`)],
    ['UTF-16', Buffer.from(`\uFEFF${YAML}`, 'utf16le')],
    ['an empty section', utf8(`${YAML}permissions:\n#  read: [/x]\nqueries:\n`)],
    ['./main.js', utf8(YAML.replace('main.js', './main.js'))],
    ['JSON', utf8(JSON.stringify({ name: 'demo', version: '1.0.0', main: 'main.js', skills: { demo: 'Shows it' } }))],
  ])('may have %s', (_, bytes) => expect(parseManifest(bytes)).toEqual(parse(YAML)));

  test.each([
    ['', 'expected fields'],
    [YAML.replace('1.0.0', '1.0'), 'invalid version: expected three numbers'],
    [`${YAML}permisions: {}\nteir: 2`, 'unknown field permisions, teir'],
    [`${YAML}name: again`, 'line 6'],
    [`${YAML}permissions: { read: [/var/log] }`, 'tier 3 has no permissions'],
    [`${YAML}tier: 2\npermissions: { read: [/proc/1] }`, 'cannot be granted'],
    [`${YAML}tier: 2\npermissions: { read: [/var/lib/robonet/features] }`, 'cannot be granted'],
    [`${YAML}tier: 2\npermissions: { read: [/srv/../run] }`, 'absolute path'],
    [`${YAML}tier: 2\npermissions: { http: ["http://nas"] }`, 'without http://'],
    [`${YAML.replace('main.js', 'main.sh')}tier: 2\npermissions: { mesh: [kv] }`, 'an executable can have only'],
    [`${YAML.replace('main.js', 'main.sh')}tier: 2\npermissions: { devices: [/dev/i2c-1] }`, 'needs tier 1'],
    [`${YAML}queries: { q: { columns: {} } }`, 'no columns'],
    [YAML.replace('  demo:', '  Demo_Skill:'), 'lower-case letters'],
  ])('is refused with the cause: %#', (text, cause) => expect(() => parse(text)).toThrow(cause));

  test('is parsed or refused, whatever is inserted', async () => {
    await fc.assert(
      fc.property(
        fc.nat(YAML.length),
        fc.string({ unit: fc.constantFrom(...'{}[]:&*!|>#"\n \t-?a0'.split('')) }),
        (at, text) => {
          try {
            return parse(YAML.slice(0, at) + text + YAML.slice(at)).main !== '';
          } catch (error) {
            return isFault(error, 'RN-PLUGIN-002');
          }
        },
      ),
      { seed: 1, numRuns: 300 },
    );
  });
});

describe('a package', () => {
  test('survives encoding, and its digest ignores the order of files', async () => {
    const { digest } = await receivePackage(Readable.from([encodePackage(packageOf(filesOf()))]));
    expect(digest).toBe(packageOf([...filesOf()].reverse()).digest);
  });

  test.each(['a\0b', '..', '../x', '/etc/passwd', 'm\u0430in.js', 'MAIN.js', 'main.js', 'x'.repeat(65)])(
    'cannot add a file named %j',
    async (name) => {
      await expect(receivePackage(Readable.from([pack([...filesOf(), [name, utf8('')]])]))).rejects.toThrow(
        'file check failed',
      );
    },
  );

  test('is limited in files and bytes', () => {
    const empty = utf8('');
    expect(() => packageOf(Array.from({ length: 1_000_000 }, () => ['f', empty] as const))).toThrow('at most 64');
    expect(() => packageOf([...filesOf(), ['big', new Uint8Array(17 << 20)]])).toThrow('larger than');
  });

  test('is read from a folder without hidden files and backups, and never through a link', () => {
    for (const [name, bytes] of [...filesOf(), ['main.js~', ''], ['.DS_Store', '']] as const)
      writeFileSync(join(root, name), bytes);
    mkdirSync(join(root, 'node_modules'));
    expect([...readFiles(root).keys()]).toEqual(['main.js', 'plugin.yaml']);
    symlinkSync('main.js', join(root, 'link'));
    expect(() => readFiles(root)).toThrow('link is a link');
  });
});

describe('admission', () => {
  test('needs no signature at tier 3, a known author at tier 2, and a pinned one at tier 1', async () => {
    expect(admitted(filesOf(), null).signer).toBeNull();
    expect(() => admitted(filesOf('tier: 2'))).toThrow(/^signature check failed.*unsigned/);
    const two = await signed(filesOf('tier: 2'));
    const one = await signed(filesOf('tier: 1'));
    expect(admitted(two, 'known').signer).toEqual({ name: 'Ada', key });
    expect(() => admitted(two, null)).toThrow(/^author check failed.*unknown author "ada"/);
    expect(() => admitted(one, 'known')).toThrow('not a trusted author');
    expect(admitted(one).manifest.tier).toBe(1);
  });

  test.each([0, 4])('refuses tier %i, even from a pinned author', async (tier) => {
    const files = await signed(filesOf(`tier: ${tier}`));
    expect(() => admitted(files)).toThrow(/^tier check failed/);
  });

  test('names the file that was changed or added', async () => {
    const files = await signed(filesOf('tier: 2'));
    expect(() => admitted(new Map([...files, ...filesOf('tier: 1')]))).toThrow(
      /^integrity check failed: plugin.yaml .* Ada/,
    );
    expect(() => admitted(new Map([...files, ['extra', utf8('')]]))).toThrow('extra of demo');
  });

  test("refuses a signature that claims another's key or a later expiry", async () => {
    const forged = await signed(filesOf(), null, { ...eve, publicKey: ada.publicKey });
    expect(() => admitted(forged)).toThrow('was not made by Ada');
    const extended = await signed(filesOf(), new Date(500));
    extended.set('plugin.sig', utf8(Buffer.from(extended.get('plugin.sig')!).toString().replace('1970', '2070')));
    expect(() => admitted(extended)).toThrow('was not made by Ada');
    expect(() => admitted(new Map([...forged, ['plugin.sig', utf8('{')]]))).toThrow('malformed');
  });

  test('checks expiry when installing, and revocation always', async () => {
    const files = await signed(filesOf(), new Date(500));
    expect(() => admitted(files)).toThrow(/^expiry check failed/);
    expect(admitted(files, 'pinned', null).signer?.key).toBe(key);
    expect(() => admitted(files, 'revoked', null)).toThrow(/^revocation check failed/);
  });

  test('a grant covers no other author, node, earlier version, higher tier or further permission', async () => {
    const release = admitted(await signed(filesOf('tier: 2\npermissions: { read: [/srv/] }')));
    const grant = { key, version: '1.0.0', tier: 2, permissions: ['read /srv', 'read /opt'], nodes: ['pi'] };
    expect(isGranted(release, [grant], 'pi')).toBe(true);
    for (const change of [
      { key: 'other' },
      { nodes: ['nas'] },
      { version: '1.0.10' },
      { tier: 3 },
      { permissions: ['read /opt'] },
    ])
      expect(isGranted(release, [{ ...grant, ...change }], 'pi')).toBe(false);
  });
});
