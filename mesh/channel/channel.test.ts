import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { hex, utf8 } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { FrameReader } from '#mesh/wire/frame-reader.ts';
import { FLAG, MESSAGE_TYPE } from '#mesh/wire/message-type.ts';
import { CipherState } from './cipher-state.ts';
import { createHandshake, type Handshake } from './handshake.ts';
import type { PatternName } from './pattern.ts';
import { openRecord, sealRecord } from './record.ts';

const crypto = createNodeCrypto();
const key = (byte: number) => crypto.dhKey(new Uint8Array(32).fill(byte));
const psk = (byte: number): Uint8Array => new Uint8Array(32).fill(byte);

function pair(
  pattern: PatternName,
  changes: { prologue?: string; psk?: Uint8Array } = {},
  port: CryptoPort = crypto,
): [Handshake, Handshake] {
  const withPsk = pattern.includes('psk');
  const side = (initiator: boolean, prologue: string, secret: Uint8Array): Handshake =>
    createHandshake(initiator ? crypto : port, {
      pattern,
      initiator,
      prologue: utf8(prologue),
      staticKey: key(initiator ? 1 : 2),
      ephemeral: key(initiator ? 3 : 4),
      ...(withPsk ? { psk: secret } : {}),
    });
  return [side(true, 'same', psk(9)), side(false, changes.prologue ?? 'same', changes.psk ?? psk(9))];
}

function complete(pattern: PatternName): [Handshake, Handshake] {
  const [initiator, responder] = pair(pattern);
  let writer = initiator;
  let reader = responder;
  while (!reader.isComplete) {
    expect(reader.read(writer.write()).kind).toBe('ok');
    const nextWriter = reader;
    reader = writer;
    writer = nextWriter;
  }
  return [initiator, responder];
}

describe('a handshake', () => {
  test.each(['XX', 'XXpsk0'] as const)(
    'W-20 %s shows both ends the other’s static key and the same hash',
    (pattern) => {
      const [initiator, responder] = complete(pattern);
      expect(hex(initiator.remoteStatic!)).toBe(hex(key(2).publicKey));
      expect(hex(responder.remoteStatic!)).toBe(hex(key(1).publicKey));
      expect(hex(initiator.hash)).toBe(hex(responder.hash));
    },
  );

  test('W-21 a payload can sign the handshake as it stands, and the reader knows the same hash', () => {
    const [initiator, responder] = pair('XX');
    responder.read(initiator.write());
    let signed = '';
    const message = responder.write((hash) => {
      signed = hex(hash);
      return utf8('payload');
    });
    expect(initiator.read(message).kind).toBe('ok');
    expect(hex(initiator.hashBeforePayload)).toBe(signed);
  });

  test('W-22 an edited prologue breaks it at the second message', () => {
    const [initiator, responder] = pair('XX', { prologue: 'other' });
    expect(responder.read(initiator.write()).kind).toBe('ok');
    expect(initiator.read(responder.write()).kind).toBe('failed');
  });

  test('W-23 a wrong pre-shared key is refused at the first message, without any Diffie-Hellman', () => {
    let agreements = 0;
    const counting: CryptoPort = {
      ...crypto,
      dh: (own, other) => {
        agreements += 1;
        return crypto.dh(own, other);
      },
    };
    const [initiator, responder] = pair('XXpsk0', { psk: psk(8) }, counting);
    expect(responder.read(initiator.write())).toMatchObject({ kind: 'failed' });
    expect(agreements).toBe(0);
    expect(responder.isComplete).toBe(false);
  });

  test('W-24 a low-order ephemeral key is refused before anything is answered', () => {
    const [, responder] = pair('XX');
    expect(responder.read(new Uint8Array(32))).toMatchObject({
      kind: 'failed',
      why: 'the ephemeral key is a low-order point',
    });
  });

  test('W-20 any change of any handshake message is noticed before the handshake is complete', async () => {
    await fc.assert(
      fc.property(
        fc.constantFrom<PatternName>('XX', 'XXpsk0'),
        fc.nat(2),
        fc.nat(),
        fc.integer({ min: 1, max: 255 }),
        (pattern, step, at, change) => {
          const [initiator, responder] = pair(pattern);
          let failed = false;
          for (let index = 0; index < 3 && !failed; index += 1) {
            const [writer, reader] = index % 2 === 0 ? [initiator, responder] : [responder, initiator];
            const message = writer.write(utf8('payload'));
            if (index === step) {
              const position = at % message.length;
              message[position] = (message[position] ?? 0) ^ change;
            }
            failed = reader.read(message).kind === 'failed';
          }
          // XX has no key yet at the first message: its payload is in clear and a change shows at the second.
          return failed;
        },
      ),
      { numRuns: 300 },
    );
  });

  test('W-2 noise instead of a message fails and never throws; afterwards nothing is accepted', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (noise) => {
        const [initiator, responder] = pair('XX');
        responder.read(initiator.write());
        responder.write();
        expect(responder.read(noise).kind).toBe('failed');
        expect(responder.remoteStatic).toBeUndefined();
        expect(responder.read(noise).kind).toBe('failed');
      }),
    );
  });

  test('a message out of turn fails', () => {
    const [initiator] = pair('XX');
    expect(initiator.read(new Uint8Array(32)).kind).toBe('failed');
  });
});

describe('transport', () => {
  test('W-25 both directions work, with different keys, and survive re-keying on both ends', () => {
    const [initiator, responder] = complete('XX');
    const left = initiator.split();
    const right = responder.split();
    const aad = utf8('header');
    const before = left.send.seal(aad, utf8('x'));
    expect(hex(right.receive.open(aad, before)!)).toBe('78');
    expect(hex(right.send.seal(aad, utf8('x')))).not.toBe(hex(before));
    left.send.rekey();
    const after = left.send.seal(aad, utf8('x'));
    expect(right.receive.open(aad, after)).toBeUndefined();
    right.receive.rekey();
    expect(hex(right.receive.open(aad, after)!)).toBe('78');
    expect(right.receive.records).toBe(2);
  });

  test('W-25 a cipher that was set up ahead gives the same records, also across a re-key', () => {
    const [plain, sender, receiver] = [0, 1, 2].map(() => new CipherState(crypto, new Uint8Array(32).fill(5))) as [
      CipherState,
      CipherState,
      CipherState,
    ];
    for (const [round, length] of [0, 1, 300, 70_000, 131_073].entries()) {
      const message = Uint8Array.from({ length }, (_, at) => at % 251);
      sender.prepareSeal();
      receiver.prepareOpen();
      if (round === 2) for (const state of [plain, sender, receiver]) state.rekey();
      const sealed = sender.seal(utf8('header'), message);
      expect(hex(sealed)).toBe(hex(plain.seal(utf8('header'), message)));
      if (round === 1) expect(receiver.open(utf8('other'), sealed)).toBeUndefined();
      expect(hex(receiver.open(utf8('header'), sealed)!)).toBe(hex(message));
    }
  });

  test('W-25 REKEY is the encryption of zeros under the largest nonce', () => {
    const raw = new Uint8Array(32).fill(5);
    const nonce = Uint8Array.of(0, 0, 0, 0, 255, 255, 255, 255, 255, 255, 255, 255);
    const next = crypto.seal(crypto.aeadKey(raw), nonce, new Uint8Array(0), new Uint8Array(32)).subarray(0, 32);
    const rekeyed = new CipherState(crypto, raw);
    rekeyed.rekey();
    expect(hex(rekeyed.seal(nonce, utf8('x')))).toBe(hex(new CipherState(crypto, next).seal(nonce, utf8('x'))));
  });

  test('W-26 a replayed, reordered or changed record does not open', () => {
    const [initiator, responder] = complete('XX');
    const { send } = initiator.split();
    const { receive } = responder.split();
    const aad = utf8('header');
    const first = send.seal(aad, utf8('1'));
    const second = send.seal(aad, utf8('2'));
    expect(receive.open(aad, second)).toBeUndefined();
    expect(receive.open(utf8('Header'), first)).toBeUndefined();
    expect(receive.open(aad, first)).toBeDefined();
    expect(receive.open(aad, first)).toBeUndefined();
    expect(receive.open(aad, second)).toBeDefined();
  });
});

describe('records', () => {
  const keyed = () => new CipherState(crypto, new Uint8Array(32).fill(5));
  const fields = { type: MESSAGE_TYPE.PING, flags: FLAG.ENC, channel: 0, sequence: 3 };
  const read = (stream: Uint8Array) => {
    const reader = new FrameReader(crypto, 1_000);
    reader.push(stream);
    const frame = reader.next();
    if (frame?.kind !== 'frame') throw new Error('no frame');
    return frame;
  };

  test('W-26 a sealed frame is read and opened to the same bytes', () => {
    const opened = openRecord(keyed(), read(sealRecord(crypto, keyed(), fields, utf8('hello'))));
    expect(opened.kind === 'ok' && hex(opened.plaintext)).toBe(hex(utf8('hello')));
  });

  test('W-26 a header changed on the path, checksum made to fit, is a link alarm', () => {
    const frame = sealRecord(crypto, keyed(), fields, utf8('hello'));
    frame[3] = MESSAGE_TYPE.PONG;
    const crc = crypto.crc32(frame.subarray(24), crypto.crc32(frame.subarray(0, 20)));
    new DataView(frame.buffer, frame.byteOffset).setUint32(20, crc);
    expect(openRecord(keyed(), read(frame))).toMatchObject({ kind: 'refused', code: 'AEAD_FAIL' });
  });

  test('W-26 a frame without the flag ENC is not accepted inside a session', () => {
    expect(
      openRecord(keyed(), { ...read(sealRecord(crypto, keyed(), fields, utf8('hello'))), flags: 0 }),
    ).toMatchObject({ code: 'AEAD_FAIL' });
  });
});
