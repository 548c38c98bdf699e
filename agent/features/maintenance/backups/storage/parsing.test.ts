import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { joinParts, PartReader } from '#agent/platform/codec/parts-stream.ts';
import { parseAddress } from './address.ts';
import { parseCredentials, selectRemotes } from './credentials.ts';

const KEY = '-----BEGIN OPENSSH PRIVATE KEY-----\nAAAA=\n-----END OPENSSH PRIVATE KEY-----';

test.each([
  ['s3://bucket/my home/', { kind: 's3', text: 's3://bucket/my home', path: 'bucket/my home' }],
  ['s3:http://nas:9000/bucket/home', { endpoint: 'http://nas:9000', path: 'bucket/home' }],
  ['sftp://pi@nas:23/~/home', { user: 'pi', host: 'nas', port: '23', path: 'home' }],
  ['sftp://pi@[::1]/srv/home', { host: '[::1]', path: '/srv/home' }],
  ['pi@nas:home', { kind: 'sftp', port: '22', path: 'home' }],
  ['my-drive:home', { kind: 'rclone', remote: 'my-drive', path: 'home' }],
])('%s is an address', (text, expected) => expect(parseAddress(text)).toMatchObject(expected));

test.each([
  's3://id:secret@bucket/x',
  'pi:secret@nas:x',
  ':s3,secret_access_key=x:b',
  'https://nas/x',
  '-x:y',
  'a:b" "c=/etc',
  's3://',
])('%s is refused', (text) => expect(parseAddress(text)).toBeUndefined());

test('credentials mean the same in every usual spelling', async () => {
  const style = fc.tuple(
    fc.stringMatching(/^[\w+/=]{1,40}$/),
    fc.constantFrom('', '[default]\n', '\uFEFF# backup\n\n'),
    fc.constantFrom('AWS_', 'export AWS_', '  aws_', ''),
    fc.constantFrom('=', ' = ', ': '),
    fc.constantFrom('', '"', "'"),
    fc.constantFrom('\n', '\r\n', ' # note\n'),
  );
  const check = ([value, head, prefix, equals, quote, end]) => {
    const lines = ['ACCESS_KEY_ID', 'secret_access_key'].map(
      (name) => prefix + name + equals + quote + value + quote + end,
    );
    const { remotes } = parseCredentials(head + lines.join(''), 'file');
    expect(selectRemotes(parseAddress('s3://b'), remotes)).toEqual({
      target: { access_key_id: value, secret_access_key: value },
    });
  };
  await fc.assert(fc.property(style, check), { seed: 1 });
});

test('a private key may come with host keys, and an error names the line without repeating it', () => {
  expect(parseCredentials(`${KEY}\n|1|a=|b= ssh-ed25519 AAAAC3\n`, 'file')).toEqual({
    remotes: { target: { key_pem: KEY.replaceAll('\n', '\\n') } },
    knownHosts: '|1|a=|b= ssh-ed25519 AAAAC3',
  });
  expect(() => parseCredentials(`${KEY}\nhunter2`, 'file')).toThrow(/^line 4 of file is not NAME=VALUE$/);
});

test('only the remotes that the address needs are taken from an rclone.conf', () => {
  const { remotes } = parseCredentials('[safe]\ntype=crypt\nremote=b2:x\n[b2]\ntype=b2\n[work]\ntype=drive', 'file');
  expect(Object.keys(selectRemotes(parseAddress('safe:home'), remotes))).toEqual(['safe', 'b2']);
});

test('joined streams come apart however the upload is cut', async () => {
  const check = async (parts, size) => {
    const whole = Buffer.concat(await Array.fromAsync(joinParts(parts)));
    async function* pieces() {
      for (let at = 0; at < whole.length; at += size) yield whole.subarray(at, at + size);
    }
    const reader = new PartReader(pieces());
    for (const part of parts) expect(Buffer.concat(await Array.fromAsync(reader.next()))).toEqual(Buffer.concat(part));
    await expect(Array.fromAsync(reader.next())).rejects.toThrow('ended early');
  };
  await fc.assert(fc.asyncProperty(fc.array(fc.array(fc.uint8Array())), fc.integer({ min: 1, max: 9 }), check), {
    seed: 1,
    numRuns: 30,
  });
});
