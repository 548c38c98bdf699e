import { expect, test } from 'vitest';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { makeBoot, verifyBoot } from './boot-event.ts';

test('H-65 the boot event of a drill is valid only where a drill is expected', () => {
  const crypto = createNodeCrypto();
  const key = crypto.signKey(new Uint8Array(32));
  const zero = new Uint8Array(32);
  const fields = { aid: zero, incarnation: 2, nonce: new Uint8Array(16), software: 'test' };
  const digests = { establishmentHead: zero, previousBoot: zero, previousStatement: zero };
  const verified = (why, options?) =>
    verifyBoot(
      crypto,
      { aid: zero, signKey: key.publicKey },
      makeBoot(crypto, key, { ...fields, ...digests, why }),
      options,
    )?.why;
  expect([verified('start'), verified('drill'), verified('drill', { acceptsDrill: true })]).toEqual([
    'start',
    undefined,
    'drill',
  ]);
});
