/** Targets of the repair of a quorum: where a member says that it stands, and the entry of an heir. */
import { fromHex, hex } from '#core/bytes/bytes.ts';
import { encodeRepair, openRepair } from '#mesh/admission/repair-record.ts';
import { LOG_LIMITS } from '#mesh/consensus/limits.ts';
import { decodeStanding, encodeStanding } from '#mesh/consensus/repair/standing.ts';
import { decodeLogMessage } from '#mesh/consensus/wire/log-message-codec.ts';
import { decodeConsensusMessage } from '#mesh/consensus/wire/message-codec.ts';
import type { FuzzTarget } from '#scripts/fuzz/target.ts';
import { crypto } from '#test/kit/identities.ts';
import vectors from '#test/vectors/consensus/repair.json' with { type: 'json' };
import { promise, sameBytes } from '../promises.ts';

const standing: FuzzTarget = {
  name: 'standing',
  promise: 'a standing is refused, or encoded to the same bytes, and never read as another kind of frame',
  bytesMax: 256,
  seeds: () => vectors.standings.accepted.flatMap(({ bytes }) => fromHex(bytes) ?? []),
  run: (input) => {
    const read = decodeStanding(input);
    if (read === undefined) return false;
    sameBytes(encodeStanding(read), input, 'encoded again');
    promise((decodeLogMessage(input) ?? decodeConsensusMessage(input)) === undefined, 'it is another message, too');
    return true;
  },
};

const record: FuzzTarget = {
  name: 'repair-record',
  promise: 'a repair is refused, or encoded to the same bytes and names an heir whose keys were really made',
  bytesMax: LOG_LIMITS.bodyBytesMax,
  seeds: () => vectors.records.accepted.flatMap(({ bytes }) => fromHex(bytes) ?? []),
  run: (input) => {
    const read = openRepair(crypto, input);
    if (read === undefined) return false;
    sameBytes(encodeRepair(read), input, 'encoded again');
    promise(vectors.records.accepted.map(({ heir }) => heir).includes(hex(read.heir.aid)), 'an heir was made up');
    return true;
  },
};

export const repairTargets: readonly FuzzTarget[] = [standing, record];
