/**
 * Writes the frozen vectors of the repair of a quorum: standings, spelt byte by byte, and bodies of the entry `raft-repair`. Run once
 * per protocol version and review the difference: a changed vector is a changed protocol.
 *
 *   node test/vectors/write-repair-vectors.ts
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { hex, utf8 } from '#core/bytes/bytes.ts';
import { encodeRepair, REPAIR_REASON_CHARACTERS_MAX, type RepairRecord } from '#mesh/admission/repair-record.ts';
import { identityOf } from '#test/kit/identities.ts';
import { aidOf } from '#test/kit/meshes.ts';

const mark = { digest: '11'.repeat(32), heir: '22'.repeat(32) };
const standings = {
  accepted: [
    { name: 'a question', bytes: '96080100070902', asks: true, isLed: false, commit: 7, end: { index: 9, term: 2 }, repair: null },
    { name: 'led, after a repair', bytes: `980800010a0acd03eac420${mark.digest}c420${mark.heir}`, asks: false, isLed: true, commit: 10, end: { index: 10, term: 1_002 }, repair: mark },
  ],
  refused: [
    { name: 'a byte behind the end', bytes: '9608010007090200' },
    { name: 'cut at the end', bytes: '960801000709' },
    { name: 'another kind', bytes: '96090100070902' },
    { name: 'neither yes nor no', bytes: '96080102070902' },
    { name: 'a negative index', bytes: '9608010007ff02' },
    { name: 'a number that is spelt too long', bytes: '96080100cc070902' },
    { name: 'a repair without its heir', bytes: `97080100070902c420${mark.digest}` },
    { name: 'a digest that is too short', bytes: `98080100070902c41f${mark.digest.slice(2)}c420${mark.heir}` },
  ],
};

const heir = identityOf('ada').established;
const record: RepairRecord = { heir, membership: new Uint8Array(0), voters: ['ada', 'bob', 'cy'].map(aidOf), lost: ['bob', 'cy'].map(aidOf), reason: 'flood' };
const bytesWith = (change: Partial<RepairRecord>): string => hex(encodeRepair({ ...record, ...change }));
const records = {
  accepted: [
    { name: 'by a founder', ...record },
    { name: 'by a member that never voted', ...record, heir: identityOf('dee').established, membership: utf8('its record, which the ledger judges'), reason: '' },
  ].map(({ name, ...one }) => ({ name, bytes: bytesWith(one), heir: hex(one.heir.aid), membership: hex(one.membership), voters: one.voters.map(hex), lost: one.lost.map(hex), reason: one.reason })),
  refused: [
    { name: 'a byte behind the end', bytes: `${bytesWith({})}00` },
    { name: 'cut at the end', bytes: bytesWith({}).slice(0, -2) },
    { name: 'an heir without keys', bytes: bytesWith({ heir: { ...heir, events: [] } }) },
    { name: 'keys that the heir has not signed', bytes: bytesWith({ heir: { ...heir, events: heir.events.map(({ body }) => ({ body, sig: new Uint8Array(64) })) } }) },
    { name: 'eight voters', bytes: bytesWith({ voters: Array.from({ length: 8 }, (_, at) => aidOf(String(at))) }) },
    { name: 'an identity that is too short', bytes: bytesWith({ lost: [new Uint8Array(31)] }) },
    { name: 'a reason that is too long', bytes: bytesWith({ reason: 'x'.repeat(REPAIR_REASON_CHARACTERS_MAX + 1) }) },
  ],
};
writeFileSync(join(import.meta.dirname, 'consensus', 'repair.json'), `${JSON.stringify({ standings, records }, undefined, 1)}\n`);
