/**
 * The vectors are complete: every label under which something is signed, every kind of message and every document that
 * travels has frozen examples, good and bad, that a test reads; and the signed objects have some written byte by byte from the specification.
 */
import { resolve } from 'node:path';
import { describe, expect, test } from 'vitest';
import { reportSchema } from '#agent/features/security/sentinel/model.ts';
import { messageOf } from '#agent/features/cluster/voters/public/rejoin.ts';
import { pack, unpack } from '#agent/platform/codec/payload.ts';
import { isSignatureOf } from '#agent/platform/operations/signature.ts';
import { concat, fromHex, hex, utf8 } from '#core/bytes/bytes.ts';
import { genesisVoterKeys, makeMembershipRecord, verifyMembershipRecord } from '#mesh/admission/membership-record.ts';
import { makeGenesis, verifyGenesis } from '#mesh/admission/genesis.ts';
import { makeScoreReport, readScoreReport } from '#mesh/admission/score-report.ts';
import { ENTRY_LABEL, openEntry, sealEntry, verifyEntry } from '#mesh/consensus/entry-codec.ts';
import { loginMessage } from '#mesh/driver/operator/protocol.ts';
import { isBacked, signStand } from '#mesh/federation/backing.ts';
import { type SiteKeys, signSiteKeys, takeSiteKeys, writeSiteKeys } from '#mesh/federation/site-keys.ts';
import { makeBoot, verifyBoot } from '#mesh/hcth/boot-event.ts';
import { makeCheckpoint, openCheckpoint } from '#mesh/hcth/checkpoint.ts';
import { makeInception, makeRotation } from '#mesh/hcth/establishment-events.ts';
import { type Established, verifyEstablishment } from '#mesh/hcth/establishment.ts';
import { encodeFields, readFields } from '#mesh/hcth/fields.ts';
import { signBinding } from '#mesh/hcth/handshake-payload.ts';
import { labelled, LABELS } from '#mesh/hcth/labels.ts';
import { LinkChain } from '#mesh/hcth/link-chain.ts';
import { nextKeyText, parseNextKey } from '#mesh/hcth/next-key.ts';
import { packObject } from '#mesh/hcth/packed-object.ts';
import { type SignedObject, signObject, verifyObject } from '#mesh/hcth/signed-object.ts';
import { makeStatement, statementTipAtBoot, verifyStatements } from '#mesh/hcth/statement-log.ts';
import { MESSAGE_TYPE } from '#mesh/wire/message-type.ts';
import { isTest, readTree } from '#scripts/tidy/source-tree.ts';
import { crypto } from '#test/kit/identities.ts';
import genesis from '#test/vectors/admission/genesis.json' with { type: 'json' };
import ledger from '#test/vectors/admission/ledger.json' with { type: 'json' };
import records from '#test/vectors/admission/records.json' with { type: 'json' };
import rotationLedger from '#test/vectors/admission/rotation-ledger.json' with { type: 'json' };
import scores from '#test/vectors/admission/scores.json' with { type: 'json' };
import tokens from '#test/vectors/admission/tokens.json' with { type: 'json' };
import verdicts from '#test/vectors/admission/verdicts.json' with { type: 'json' };
import approvals from '#test/vectors/approvals/approvals.json' with { type: 'json' };
import snapshots from '#test/vectors/consensus/snapshots.json' with { type: 'json' };
import letters from '#test/vectors/federation/letters.json' with { type: 'json' };
import { verifySession } from '#agent/platform/authority/session.ts';
import { createCredentials } from '#mesh/driver/credentials.ts';
import { IS_FULL_RUN } from '#test/kit/effort.ts';
import byHand from '#test/vectors/hcth/by-hand.json' with { type: 'json' };
import linkChain from '#test/vectors/hcth/link-chain.json' with { type: 'json' };
import proofs from '#test/vectors/hcth/proofs.json' with { type: 'json' };
import signedObjects from '#test/vectors/hcth/signed-objects.json' with { type: 'json' };
import ownNoise from '#test/vectors/noise/own.json' with { type: 'json' };
import trustExport from '#test/vectors/trust/export.json' with { type: 'json' };
import exportsRefused from '#test/vectors/trust/exports-refused.json' with { type: 'json' };
import handshakePayloads from '#test/vectors/wire/handshake-payloads.json' with { type: 'json' };
import messages from '#test/vectors/wire/messages.json' with { type: 'json' };

const tree = readTree(resolve(import.meta.dirname, '..'));
const bytes = (text: string): Uint8Array => fromHex(text)!;
const repeat = (byte: number, count: number): Uint8Array => new Uint8Array(count).fill(byte);

// --- which labels there are, and where their vectors are -------------------------------------------------------------

const kindOf = (kind: string): { readonly good: number; readonly bad: number } => {
  const of = signedObjects.vectors.filter((vector) => vector.kind === kind);
  return {
    good: of.filter(({ error }) => error === undefined).length,
    bad: of.filter(({ error }) => error !== undefined).length,
  };
};
const rotations = signedObjects.vectors.filter(
  ({ kind, name }) => kind === 'establishment' && name.includes('rotation'),
);

const approvalsOf = (...kinds: readonly string[]): { readonly good: number; readonly bad: number } => ({
  good: approvals.entries.filter(({ kind }) => kinds.includes(kind)).length,
  bad: approvals.refused.filter(({ kind }) => kinds.includes(kind)).length,
});

/** Frozen examples of everything that is signed, by label. */
const SIGNED: Readonly<Record<string, { readonly good: number; readonly bad: number }>> = {
  [LABELS.inception]: kindOf('establishment'),
  [LABELS.rotation]: {
    good: rotations.filter(({ error }) => error === undefined).length,
    bad: rotations.filter(({ error }) => error !== undefined).length,
  },
  [LABELS.boot]: kindOf('boot'),
  [LABELS.statement]: kindOf('statement'),
  [LABELS.checkpoint]: kindOf('checkpoint'),
  [LABELS.seal]: kindOf('seal'),
  [LABELS.record]: kindOf('record'),
  [LABELS.binding]: kindOf('binding'),
  [LABELS.genesis]: { good: genesis.accepted.length, bad: genesis.refused.length },
  [LABELS.admission]: { good: records.accepted.length, bad: records.refused.length },
  [LABELS.scores]: { good: scores.accepted.length, bad: scores.refused.length },
  [LABELS.trustExport]: { good: Object.keys(trustExport).length > 0 ? 1 : 0, bad: exportsRefused.edits.length },
  [LABELS.request]: approvalsOf('request'),
  [LABELS.decision]: approvalsOf('commit', 'veto'),
  [LABELS.outcome]: approvalsOf('outcome'),
  'HCTH1:endorse': approvalsOf('endorsement'),
  [LABELS.seats]: { good: letters.seats.length, bad: letters.seatsRefused.length },
  [LABELS.backing]: { good: letters.backing.accepted.length, bad: letters.backing.refused.length },
  [LABELS.report]: {
    good: byHand.objects.filter(({ label }) => label === LABELS.report).length,
    bad: byHand.objects.length,
  },
  'HCTH1:log': { good: byHand.objects.filter(({ label }) => label === 'HCTH1:log').length, bad: byHand.objects.length },
  'HCTH1:operation': { good: byHand.operation.sig.length === 86 ? 1 : 0, bad: byHand.operation.refused.length },
  'HCTH1:follow': { good: byHand.follow.sig.length === 128 ? 1 : 0, bad: byHand.follow.refused.length },
  'HCTH1:snap': {
    good: snapshots.accepted.length,
    bad: snapshots.refused.filter(({ gate }) => gate === 'signature').length,
  },
};

/** Labels that only separate hashes and keys: known answers that travel or are compared, by label. */
const HASHED: Readonly<Record<string, number>> = {
  'HCTH1:link': linkChain.genesis.head.length === 64 ? linkChain.frames.length : 0,
  'HCTH1:mesh': genesis.accepted.filter(({ value }) => value.meshId.length === 64).length,
  'HCTH1:tok': tokens.accepted.filter(({ psk }) => psk.length === 64).length,
  'HCTH1:hist': trustExport.events.length,
  'HCTH1:proof': proofs.vectors.filter((vector) => vector.digest !== undefined).length,
  'HCTH1:next-key': byHand.nextKey.text.length > 0 ? byHand.nextKey.refused.length : 0,
  'HCTH1:lobby': byHand.lobbyAnchor.length > 0 ? 1 : 0,
  'HCTH1:args': approvals.hashed.argsDigest.length === 64 ? 1 : 0,
  'HCTH1:targets': approvals.hashed.targetsDigest.length === 64 ? 1 : 0,
  'HCTH1:operator-login': byHand.operatorLogin.sig.length === 128 ? 1 : 0,
  'HCTH1:operator-session': byHand.operatorSession.token.length > 0 ? 1 : 0,
  'HCTH1:author': byHand.author.sig.length === 128 ? 1 : 0,
  'HCTH1:let': letters.chain.length === 64 ? 1 : 0,
  'HCTH1:site': byHand.borderAnchor.length > 0 ? 1 : 0,
  'HCTH1:prologue': ownNoise.vectors.length,
};

/** Signed, and not sent: a file for people, what a node keeps for itself, snapshots and approvals as long as no node runs those machines. */
const STAYS: ReadonlySet<string> = new Set([
  LABELS.trustExport,
  LABELS.seal,
  LABELS.record,
  LABELS.request,
  LABELS.decision,
  LABELS.outcome,
  'HCTH1:endorse',
  'HCTH1:snap',
]);

/** Signed as text, not as objects with fields. Each has its own entry in `by-hand.json`. */
const TEXTS: ReadonlySet<string> = new Set(['HCTH1:operation', 'HCTH1:follow']);

/** Labels of what never leaves the node; its own tests read back what they wrote. */
const LOCAL: readonly string[] = ['HCTH1:hw', 'HCTH1:identity-file'];

const sources = [...tree].filter(([path]) => /^(core|mesh|agent|provisioner)\/.*\.ts$/.test(path) && !isTest(path));
const inUse = new Set(
  sources.flatMap(([, text]) => [...text.matchAll(/['"`](HCTH1:[a-z-]+)/g)].map((match) => match[1]!)),
);

describe('vectors', () => {
  test('every label in the sources is signed, hashed or local, and each list names no other', () => {
    expect(inUse.size).toBeGreaterThan(15);
    expect([...inUse].toSorted()).toEqual([...Object.keys(SIGNED), ...Object.keys(HASHED), ...LOCAL].toSorted());
    for (const label of Object.values(LABELS)) expect(Object.keys(SIGNED)).toContain(label);
  });

  test.each(Object.entries(SIGNED))(
    'what is signed under %s has vectors that hold and vectors that do not',
    (_label, { good, bad }) => {
      expect(good).toBeGreaterThan(0);
      expect(bad).toBeGreaterThan(0);
    },
  );

  test.each(Object.entries(HASHED))('what is hashed under %s has a known answer', (_label, count) => {
    expect(count).toBeGreaterThan(0);
  });

  test('every message type has vectors, the handshake payload too', () => {
    const noise: readonly number[] = [MESSAGE_TYPE.HS1, MESSAGE_TYPE.HS2, MESSAGE_TYPE.HS3];
    for (const [name, type] of Object.entries(MESSAGE_TYPE)) {
      const of = noise.includes(type) ? handshakePayloads : messages;
      const typed = (list: readonly object[]): number =>
        noise.includes(type) ? list.length : list.filter((vector) => 'type' in vector && vector.type === type).length;
      expect([name, typed(of.accepted) > 0, typed(of.refused) > 0]).toEqual([name, true, true]);
    }
    expect(ownNoise.vectors.every((vector) => vector.messages.length >= 3)).toBe(true);
  });

  test('every file of vectors is read by a test beside this one', () => {
    const files = [...tree.keys()].filter((path) => path.startsWith('test/vectors/') && path.endsWith('.json'));
    expect(files.length).toBeGreaterThan(12);
    const tests = [...tree]
      .filter(([path]) => path.endsWith('.test.ts') && path !== 'test/vectors.test.ts')
      .map(([, text]) => text);
    expect(
      files.filter((path) => path !== 'test/vectors/hcth/by-hand.json' && !tests.some((text) => text.includes(path))),
    ).toEqual([]);
  });

  test('the ledgers of the vectors have every kind of entry that there is, with its effect', () => {
    const source = sources.find(([path]) => path === 'mesh/admission/entries.ts')?.[1] ?? '';
    const kinds = new Set([...source.matchAll(/^ {4}case '([a-z-]+)':/gm)].map(([, kind]) => kind));
    expect(kinds.size).toBeGreaterThan(12);
    const entries = [...ledger.entries, ...rotationLedger.entries, ...verdicts.entries];
    expect(new Set(entries.map(({ kind }) => kind))).toEqual(kinds);
    expect(entries.every(({ effect }) => effect.length > 0)).toBe(true);
  });
});

// --- the objects written from the specification ----------------------------------------------------------------------

const keys = Object.fromEntries(
  Object.entries(byHand.keys).map(([name, { seed }]) => [name, crypto.signKey(bytes(seed))]),
);
const seven = keys['7']!;
const eight = keys['8']!;
const next = (key: typeof seven): Uint8Array => crypto.sha256(key.publicKey);
const hand = (
  label: string,
): { readonly body: Uint8Array; readonly sig: Uint8Array; readonly digest: string; readonly signer: string } => {
  const found = byHand.objects.find((object) => object.label === label)!;
  return {
    body: concat(...found.parts.map(([part]) => bytes(part!))),
    sig: bytes(found.sig),
    digest: found.digest,
    signer: found.signer,
  };
};

const aid = bytes(byHand.aid);
const nonce = repeat(0x66, 16);
const other = repeat(0xbb, 32);
const nothing = new Uint8Array(32);

function identity(...events: readonly SignedObject[]): Established {
  const verdict = verifyEstablishment(crypto, events);
  if (verdict.kind === 'bad') throw new Error(verdict.why);
  return verdict.established;
}

function seatsByHand(): SiteKeys {
  const { body, sig } = hand(LABELS.seats);
  return takeSiteKeys(crypto, null, { body, words: [{ seat: 0, sig }] })!;
}

/** What our own encoders make of the meaning that is written beside the bytes. */
function made(label: string): SignedObject {
  const boot = {
    aid,
    incarnation: 300,
    nonce,
    establishmentHead: aid,
    previousBoot: nothing,
    previousStatement: nothing,
    why: 'start' as const,
    software: 'robonet 0.1.0',
  };
  const icp = hand(LABELS.inception);
  switch (label) {
    case LABELS.inception:
      return makeInception(crypto, seven, {
        identityKind: 'node',
        staticKey: repeat(0x22, 32),
        nextDigest: next(eight),
        binding: { kind: 'soft', digest: repeat(0x33, 32) },
        random: repeat(0x44, 16),
      }).event;
    case LABELS.rotation:
      return makeRotation(crypto, eight, seven, {
        aid,
        number: 1,
        previous: bytes(icp.digest),
        staticKey: repeat(0x55, 32),
        nextDigest: next(keys['9']!),
      });
    case LABELS.boot:
      return makeBoot(crypto, seven, boot);
    case LABELS.statement:
      return makeStatement(crypto, seven, boot, statementTipAtBoot(crypto, makeBoot(crypto, seven, boot)), {
        kind: 'bye',
        body: utf8('bye'),
      }).object;
    case LABELS.checkpoint: {
      const sending = new LinkChain(crypto, { incarnation: 300, nonce, sequence: 70_000, head: repeat(0x88, 32) });
      const received = { incarnation: 1, nonce: repeat(0x11, 16), sequence: 3, head: bytes(linkChain.frames[2]!.head) };
      return makeCheckpoint(crypto, seven, {
        from: aid,
        to: other,
        sending,
        received,
        echo: repeat(0x77, 16),
        slot: 128,
      });
    }
    case LABELS.binding:
      return {
        body: concat(utf8('I'), repeat(0x99, 32)),
        sig: signBinding(crypto, seven, 'initiator', repeat(0x99, 32)),
      };
    case LABELS.genesis: {
      const established = identity(icp);
      const verdict = makeGenesis(
        crypto,
        { name: 'home', admission: 'approve', trustProfile: 'home' },
        [{ established, signKey: seven, name: 'ada' }],
        repeat(0xaa, 16),
        1_700_000_000_000,
      );
      if (verdict.kind === 'bad') throw new Error(verdict.why);
      const outer = readFields(verdict.mesh.bytes);
      const [signature] = outer.list('s', 1) as unknown as [ReadonlyMap<string, Uint8Array>];
      return { body: outer.blob('b', 4_096), sig: signature.get('s')! };
    }
    case LABELS.report:
      return signObject(
        crypto,
        seven,
        LABELS.report,
        pack({ target: 'rn1', incarnation: 3, release: 0, stage: 'normal', finding: null, at: 1 }),
      );
    case LABELS.scores:
      return readScoreReport(
        makeScoreReport(crypto, seven, {
          meshId: bytes(byHand.meshId),
          by: aid,
          incarnation: 3,
          serial: 1,
          scores: [{ aid: other, score: 8_500 }],
        }),
      )!.object;
    case LABELS.admission: {
      const packed = readFields(
        makeMembershipRecord(crypto, seven, {
          meshId: bytes(byHand.meshId),
          aid: other,
          establishment: repeat(0xcc, 32),
          role: 'member',
          name: 'bob',
          way: { kind: 'approval', by: aid },
          voter: aid,
          at: 1_700_000_000_001,
          basis: 1,
        }),
      );
      return { body: packed.blob('b', 4_096), sig: packed.bytes('s', 64) };
    }
    case LABELS.seats: {
      const body = writeSiteKeys(null, [seven.publicKey], repeat(0xee, 16));
      return { body, sig: signSiteKeys(crypto, seven, body) };
    }
    case LABELS.backing: {
      const stand = { line: repeat(0x99, 32), to: other, challenge: repeat(0x77, 32) };
      const seats = seatsByHand();
      return {
        body: concat(seats.site, seats.digest, stand.line, stand.to, stand.challenge),
        sig: signStand(crypto, seven, seats, stand),
      };
    }
    case 'HCTH1:log': {
      const key = { aid, incarnation: 300, request: 5 };
      const sealed = sealEntry(crypto, seven, {
        index: 2,
        term: 1,
        previous: repeat(0xdd, 32),
        kind: 'rename',
        body: bytes('81c0'),
        key,
        at: 1_700_000_000_002,
        voter: aid,
      });
      return { body: sealed.bytes, sig: sealed.signature };
    }
    default:
      throw new Error(`no vector is written for ${label}`);
  }
}

/** Whether our own verifier takes an object. */
function taken(label: string, object: SignedObject): boolean {
  const icp = hand(LABELS.inception);
  const established = identity(icp);
  switch (label) {
    case LABELS.inception:
      return verifyEstablishment(crypto, [object]).kind === 'valid';
    case LABELS.rotation:
      return verifyEstablishment(crypto, [icp, object]).kind === 'valid';
    case LABELS.boot:
      return verifyBoot(crypto, established, object) !== undefined;
    case LABELS.statement:
      return verifyStatements(crypto, established, hand(LABELS.boot), [object]).kind === 'valid';
    case LABELS.checkpoint:
      return openCheckpoint(crypto, established, other, object) !== undefined;
    case LABELS.binding:
      return crypto.verify(established.signKey, object.sig, labelled(LABELS.binding), object.body);
    case LABELS.genesis:
    case LABELS.admission: {
      const founder = {
        e: [{ b: icp.body, s: icp.sig }],
        s: label === LABELS.genesis ? object.sig : hand(LABELS.genesis).sig,
      };
      const body = label === LABELS.genesis ? object.body : hand(LABELS.genesis).body;
      const verdict = verifyGenesis(crypto, encodeFields({ b: body, s: [founder] }), bytes(byHand.meshId));
      if (verdict.kind === 'bad' || label === LABELS.genesis) return verdict.kind === 'valid';
      const record = encodeFields({ b: object.body, s: object.sig });
      return verifyMembershipRecord(crypto, record, verdict.mesh.id, genesisVoterKeys(verdict.mesh)).kind === 'valid';
    }
    case LABELS.seats:
      return takeSiteKeys(crypto, null, { body: object.body, words: [{ seat: 0, sig: object.sig }] }) !== undefined;
    case LABELS.backing: {
      const seats = seatsByHand();
      const [line, to, challenge] = [64, 96, 128].map((at) => object.body.subarray(at, at + 32)) as [
        Uint8Array,
        Uint8Array,
        Uint8Array,
      ];
      const isOurs = hex(object.body.subarray(0, 64)) === hex(concat(seats.site, seats.digest));
      return isOurs && isBacked(crypto, seats, { line, to, challenge }, [{ seat: 0, sig: object.sig }]);
    }
    case LABELS.report:
      return (
        verifyObject(crypto, established.signKey, LABELS.report, object) &&
        reportSchema.safeParse(unpack(object.body)).success
      );
    case LABELS.scores: {
      const read = readScoreReport(packObject(object));
      return read !== undefined && verifyObject(crypto, established.signKey, LABELS.scores, read.object);
    }
    case 'HCTH1:log': {
      const sealed = openEntry(crypto, object.body, object.sig);
      return sealed !== undefined && verifyEntry(crypto, established.signKey, sealed);
    }
    default:
      throw new Error(`no vector is written for ${label}`);
  }
}

describe('objects written byte by byte from the protocol pages', () => {
  test('there is one for each label under which something travels', () => {
    const labels = Object.keys(SIGNED).filter((label) => !STAYS.has(label) && !TEXTS.has(label)); // that one has a second implementation: scripts/check-trust.mjs
    expect(byHand.objects.map(({ label }) => label).toSorted()).toEqual(labels.toSorted());
  });

  test.each(byHand.objects)('$rule: our own encoder writes this very $name, and our verifier takes it', ({ label }) => {
    const { body, sig, digest, signer } = hand(label);
    const ours = made(label);
    expect(hex(ours.body)).toBe(hex(body));
    expect(hex(ours.sig)).toBe(hex(sig));
    expect(hex(crypto.sha256(labelled(label), body))).toBe(digest);
    expect(hex(keys[signer]!.publicKey)).toBe(byHand.keys[signer as '7'].public);
    expect(taken(label, { body, sig })).toBe(true);
  });

  test.each(byHand.objects)(
    'H-1, H-2: a $name with any byte changed, or signed under any other label, is not taken',
    ({ label }) => {
      const { body, sig, signer } = hand(label);
      for (let at = 0; at < body.length; at += IS_FULL_RUN ? 1 : 7)
        expect(
          taken(label, { body: body.map((byte, index) => (index === at ? byte ^ 0x01 : byte)), sig }),
          `byte ${at}`,
        ).toBe(false);
      expect(taken(label, { body: body.subarray(0, -1), sig })).toBe(false);
      for (const foreign of Object.keys(SIGNED).filter((each) => each !== label))
        expect(taken(label, { body, sig: crypto.sign(keys[signer]!, labelled(foreign), body) }), foreign).toBe(false);
    },
  );

  test("an operator's login signs the label and the handshake hash", () => {
    const { handshakeHash, sig } = byHand.operatorLogin;
    expect(crypto.verify(seven.publicKey, bytes(sig), loginMessage(bytes(handshakeHash)))).toBe(true);
    expect(crypto.verify(seven.publicKey, bytes(sig), loginMessage(other))).toBe(false);
  });

  test("an operator's session token is valid for one node", () => {
    const { node, token } = byHand.operatorSession;
    expect(verifySession(token, node)).toEqual({ key: hex(seven.publicKey), expiresAt: 1_800_000_000_000 });
    expect(verifySession(token, 'other')).toBeNull();
  });

  test("a definition's author signs the label and the message", () => {
    const { sign, verify } = createCredentials(crypto, () => ({
      self: { signKey: seven },
      signKeysOf: () => [seven.publicKey],
    }));
    const message = Buffer.from(byHand.author.message);
    expect(hex(sign(message))).toBe(byHand.author.sig);
    expect([message, other].map((each) => verify('node', each, bytes(byHand.author.sig)))).toEqual([true, false]);
  });

  test("an admin's signature holds for one operation and one record", () => {
    const { ticket, request, sig, refused } = byHand.operation;
    const signature = { id: ticket.id, key: hex(seven.publicKey), value: sig };
    const holds = (change) =>
      isSignatureOf(signature, { ...ticket, ...change.ticket }, { ...request, ...change.request });
    expect(holds({})).toBe(true);
    expect(refused.filter(holds)).toEqual([]);
  });

  test("C-82: an admin's signature is valid only for the member to follow, the plan and the challenge that it names", () => {
    const { consent, sig, refused } = byHand.follow;
    const holds = (change) => crypto.verify(seven.publicKey, bytes(sig), messageOf({ ...consent, ...change }));
    expect(holds({})).toBe(true);
    expect(refused.filter(holds)).toEqual([]);
  });

  test('H-64: the exported next key has the specified text, and malformed texts are refused', () => {
    const { rotation, text, refused } = byHand.nextKey;
    const seed = repeat(0x08, 32);
    expect(nextKeyText(crypto, aid, rotation, seed)).toBe(text);
    expect(parseNextKey(crypto, text)).toEqual({ kind: 'key', key: { rotation, aidPrefix: aid.slice(0, 10), seed } });
    for (const bad of refused) expect(parseNextKey(crypto, bad).kind, bad).toBe('bad');
  });

  test('mesh id and lobby anchor are the digests the pages say', () => {
    expect(hex(crypto.sha256(labelled('HCTH1:mesh'), hand(LABELS.genesis).body))).toBe(byHand.meshId);
    expect(hex(crypto.sha256(labelled('HCTH1:lobby')))).toBe(byHand.lobbyAnchor);
    expect(hex(crypto.sha256(labelled('HCTH1:site')))).toBe(byHand.borderAnchor);
    expect(hex(ENTRY_LABEL)).toBe(hex(labelled('HCTH1:log')));
  });
});
