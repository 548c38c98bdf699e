/** Targets of federation: what another mesh may say at the border. */
import {
  decodeSiteCommand,
  decodeSiteOutcome,
  encodeSiteCommand,
  encodeSiteOutcome,
} from '#agent/features/work/tasks/public/site-codec.ts';
import { fromHex } from '#core/bytes/bytes.ts';
import {
  decodeMark,
  decodeNews,
  encodeMail,
  encodeMark,
  encodeNews,
  readMail,
  readMeeting,
  readProof,
} from '#mesh/border/messages.ts';
import { decodeFederationMessage, encodeFederationMessage, isWay } from '#mesh/federation/message.ts';
import type { FuzzTarget } from '#scripts/fuzz/target.ts';
import vectors from '#test/vectors/federation/letters.json' with { type: 'json' };
import { promise, sameBytes } from '../promises.ts';

const mark = { epoch: 3, number: 1, head: new Uint8Array(32) };
const letters = vectors.accepted.map((vector) => fromHex(vector.hex) ?? new Uint8Array(0));

const borderTarget: FuzzTarget = {
  name: 'border',
  promise: 'a letter, mail and news of another mesh are refused, or encoded to the same bytes, with a way that is one',
  bytesMax: 2_048,
  seeds: () => [
    ...letters,
    encodeMail({ first: mark, letters: letters.slice(0, 2), got: mark }),
    encodeMark(mark),
    encodeSiteCommand(['uname', '-a']),
    encodeSiteOutcome({ exitCode: 0, stdout: Uint8Array.of(52, 50), stderr: new Uint8Array(0), moreBytes: 300 }),
    encodeNews([
      {
        way: [new Uint8Array(32)],
        name: 'hill',
        summary: { cores: 4, memoryBytes: 8e9, storageBytes: 0, gpus: 0, skills: ['gpio'] },
        open: true,
      },
    ]),
  ],
  run: (input) => {
    const letter = decodeFederationMessage(input);
    if (letter !== undefined) {
      promise(isWay(letter.way), 'a way that is none');
      sameBytes(encodeFederationMessage(letter), input, 'a letter encoded again');
    }
    const mail = readMail(input);
    if (mail !== undefined) sameBytes(encodeMail(mail), input, 'mail encoded again');
    const read = decodeMark(input);
    if (read !== undefined) sameBytes(encodeMark(read), input, 'a place encoded again');
    const news = decodeNews(input);
    if (news !== undefined) sameBytes(encodeNews(news), input, 'news encoded again');
    const command = decodeSiteCommand(input);
    if (command !== undefined) sameBytes(encodeSiteCommand(command), input, 'a command encoded again');
    const outcome = decodeSiteOutcome(input);
    if (outcome !== undefined) sameBytes(encodeSiteOutcome(outcome), input, 'an outcome encoded again');
    return [command, outcome, letter, mail, read, news, readMeeting(input), readProof(input)].some(
      (message) => message !== undefined,
    );
  },
};

export const federationTargets: readonly FuzzTarget[] = [borderTarget];
