/** Targets of membership: what members say about who is there. */
import { fromHex } from '#core/bytes/bytes.ts';
import { decodeSwimMessage, encodeSwimMessage } from '#mesh/membership/swim/codec.ts';
import { SWIM_LIMITS as LIMITS } from '#mesh/membership/swim/limits.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { decodeRelayMessage, encodeRelayMessage } from '#mesh/node/relay/messages.ts';
import type { FuzzTarget } from '#scripts/fuzz/target.ts';
import presence from '#test/vectors/membership/presence.json' with { type: 'json' };
import { promise, sameBytes } from '../promises.ts';

const presenceTarget: FuzzTarget = {
  name: 'presence',
  promise: 'a word about who is there is dropped, or is encoded to the same bytes and within its limits',
  bytesMax: LIMITS.messageBytesMax + 64,
  seeds: () => presence.accepted.map((vector) => fromHex(vector.hex) ?? new Uint8Array(0)),
  run: (input) => {
    const message = decodeSwimMessage(input);
    if (message === undefined) return false;
    sameBytes(encodeSwimMessage(message, LIMITS.messageBytesMax), input, 'encoded again');
    if ('updates' in message) promise(message.updates.length <= LIMITS.newsPerMessageMax, 'too much news');
    if (message.kind === 'rows') promise(message.rows.length <= LIMITS.syncRowsMax, 'too many rows');
    return true;
  },
};

const member = aidText(new Uint8Array(32));

const relayTarget: FuzzTarget = {
  name: 'relay',
  promise: 'a relay message is dropped, or means the same when it is encoded again',
  bytesMax: 4_096,
  seeds: () => [
    encodeRelayMessage({ kind: 'connect', circuit: 2, member }),
    encodeRelayMessage({ kind: 'attached', member, via: member }),
    encodeRelayMessage({ kind: 'joining', circuit: 1, remote: '198.51.100.2:40000', local: '' }),
    encodeRelayMessage({ kind: 'absent', down: ['abcdefghij'], stopped: [] }),
  ],
  run: (input) => {
    const message = decodeRelayMessage(input);
    if (message === undefined) return false;
    const again = decodeRelayMessage(encodeRelayMessage(message));
    promise(JSON.stringify(again) === JSON.stringify(message), 'it reads differently');
    return true;
  },
};

export const membershipTargets: readonly FuzzTarget[] = [presenceTarget, relayTarget];
