import { expect, test } from 'vitest';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { isBacked, signStand } from '#mesh/federation/backing.ts';
import { readSiteKeys, writeSiteKeys } from '#mesh/federation/site-keys.ts';
import { encodeFields } from '#mesh/hcth/fields.ts';
import type { BorderPort } from './border-port.ts';
import { SiteSigner } from './site-signer.ts';

const crypto = createNodeCrypto();
const keyOf = (number: number): Uint8Array => crypto.signKey(new Uint8Array(32).fill(number)).publicKey;
const voters = { self: keyOf(1), leader: keyOf(2), third: keyOf(3) };

test('F-11: a voter signs a list of all voters, and none in which the leader has put keys of its own in the place of others', async () => {
  const port = {
    crypto,
    siteKeySeed: () => new Uint8Array(32).fill(1),
    sites: () => null,
    self: () => ({ aid: new Uint8Array(32), signKey: crypto.signKey(new Uint8Array(32).fill(9)) }),
    nodes: () =>
      Object.keys(voters).map((aid) => ({ aid, self: aid === 'self', leader: aid === 'leader', voter: true })),
    call: (who: keyof typeof voters) => Promise.resolve(voters[who]),
  } as unknown as BorderPort; // as much as signing looks at
  const sign = async (...keys: readonly Uint8Array[]): Promise<Uint8Array> =>
    new SiteSigner(port).onSign(writeSiteKeys(null, keys, new Uint8Array(16)), 'leader');
  await expect(sign(voters.third, voters.self, voters.leader)).resolves.toBeDefined();
  await expect(sign(voters.self, voters.leader, keyOf(4))).rejects.toThrow('not that of all voters');
});

test('F-12: a gateway waits for a majority of good signatures, and for no voter that is silent', async () => {
  const keys = [1, 2, 3, 4, 5].map((number) => crypto.signKey(new Uint8Array(32).fill(number)));
  const seats = readSiteKeys(crypto, null, writeSiteKeys(null, [1, 2, 3, 4, 5].map(keyOf), new Uint8Array(16)))!;
  const stand = { line: keyOf(6), to: keyOf(7), challenge: keyOf(8) };
  const silent = '0';
  const lying = '1';
  const call = (who: string): Promise<Uint8Array> =>
    new Promise((resolve) => {
      const key = keys[Number(who)]!;
      const word = encodeFields({
        k: key.publicKey,
        s: who === lying ? new Uint8Array(64) : signStand(crypto, key, seats, stand),
      });
      if (who !== silent) setTimeout(resolve, Number(who), word);
    });
  const port = {
    crypto,
    call,
    sites: () => ({ seats }),
    nodes: () => keys.map((_, at) => ({ aid: String(at), voter: true })),
  } as unknown as BorderPort;
  expect(isBacked(crypto, seats, stand, await new SiteSigner(port).stand(stand))).toBe(true);
});
