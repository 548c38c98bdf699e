/**
 * Offers this node's release to other nodes and downloads their releases. The chunked calls serve the API method
 * `release-read`.
 */
import * as z from 'zod';
import { decodeMessage, encodeMessage } from '#agent/platform/peers/messages.ts';
import { TASK_LIMITS } from '#agent/features/work/tasks/public/limits.ts';
import { Peers, type TaskMesh } from '#agent/features/work/tasks/public/peers.ts';
import { resuming } from '#agent/platform/calls/resume.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import type { StreamClient } from '#agent/platform/calls/streams.ts';
import { concat } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { keptRelease, readKept } from './kept.ts';
import { PIECES_AT_ONCE } from '../public/limits.ts';
import { type OfferBy, offerSchema } from './offer.ts';

/**
 * The timeouts on the LAN: how long an offer may take, and the stall after which a download continues from another
 * node.
 */
const ON_LAN = { offerMs: 5 * SECOND, stallMs: 20 * SECOND };
const ON_REMOTE_DEVICE = { offerMs: MINUTE, stallMs: 2 * MINUTE };

const MESSAGES = {
  'release.offer?': {
    request: z.strictObject({ arch: z.string().max(16) }),
    response: z.strictObject({ offer: offerSchema.nullable() }),
  },
  'release.read?': {
    request: z.strictObject({
      digest: z.string().max(128),
      offset: z.int().min(0),
      bytesMax: z.int().min(1).max(TASK_LIMITS.pieceBytes),
    }),
    response: z.strictObject({ data: z.custom<Uint8Array>((value) => value instanceof Uint8Array) }),
  },
} as const;

/** The release methods between nodes. */
export type ReleaseMethod = keyof typeof MESSAGES;

export class ReleaseExchange {
  readonly #node: TaskMesh;
  readonly #streams: StreamClient;
  readonly #stateDirectory: string;

  constructor(node: TaskMesh, streams: StreamClient, stateDirectory: string) {
    this.#node = node;
    this.#streams = streams;
    this.#stateDirectory = stateDirectory;
  }

  get #isRemote(): boolean {
    return isRemote(this.#node.ownStatus().self);
  }

  answer(method: ReleaseMethod, body: Uint8Array): Uint8Array {
    const offer = keptRelease(this.#stateDirectory) ?? null;
    if (method === 'release.offer?') {
      const { arch } = decodeMessage(MESSAGES[method].request, body);
      return encodeMessage({ offer: offer?.arch === arch ? offer : null });
    }
    const { digest, offset, bytesMax } = decodeMessage(MESSAGES[method].request, body);
    if (offer?.digest !== digest)
      throw new Fault(ERROR_CODE.releaseDownloadFailed, 'this node now has a different release');
    return encodeMessage({ data: readKept(this.#stateDirectory, offset, bytesMax) });
  }

  /** Returns the offers for this architecture from this node and all reachable nodes, except remote devices. */
  async offers(arch: string): Promise<readonly OfferBy[]> {
    const kept = keptRelease(this.#stateDirectory);
    const { aid: ownAid, name: ownName } = this.#node.ownStatus().self;
    const own = kept?.arch === arch ? [{ node: { aid: ownAid, name: ownName }, offer: kept }] : [];
    const { offerMs } = this.#isRemote ? ON_REMOTE_DEVICE : ON_LAN;
    const asked = new Peers(this.#node, this.#streams)
      .online()
      .filter((peer) => !isRemote(peer))
      .map(async ({ aid, name }): Promise<readonly OfferBy[]> => {
        try {
          const answer = await this.#node.request(aid, 'release.offer?', encodeMessage({ arch }), offerMs);
          const { offer } = decodeMessage(MESSAGES['release.offer?'].response, answer);
          return offer === null ? [] : [{ node: { aid, name }, offer }];
        } catch (error) {
          if (isFault(error)) return []; // offline, or does not trust this node yet
          throw error;
        }
      });
    return [...own, ...(await Promise.all(asked)).flat()];
  }

  async *download(aid: string, digest: string, start: number): AsyncGenerator<Uint8Array, void> {
    const { stallMs } = this.#isRemote ? ON_REMOTE_DEVICE : ON_LAN;
    const read = (offset: number): AsyncGenerator<Uint8Array, void> =>
      this.#streams.open(aid, 'update.download', { digest, offset }, { idleTimeoutMs: stallMs });
    if (this.#isRemote) return yield* resuming(read, { offset: start, patienceMs: stallMs });
    yield* read(start);
  }

  /** Reads one batch of a node's release from `offset` on. The result is empty at the end. */
  async read(aid: string, digest: string, offset: number): Promise<Uint8Array> {
    if (aid === this.#node.ownStatus().self.aid && keptRelease(this.#stateDirectory)?.digest === digest)
      return readKept(this.#stateDirectory, offset, PIECES_AT_ONCE * TASK_LIMITS.pieceBytes);
    const size = new Peers(this.#node, this.#streams).pieceBytes(aid);
    try {
      return await this.#pieces(aid, digest, offset, size);
    } catch (error) {
      // A link opened while the peer was a newcomer accepts only small responses.
      if (!isFault(error, ERROR_CODE.peerRefused) || size === TASK_LIMITS.pieceBytesNewcomer) throw error;
      return this.#pieces(aid, digest, offset, TASK_LIMITS.pieceBytesNewcomer);
    }
  }

  async #pieces(aid: string, digest: string, offset: number, bytesMax: number): Promise<Uint8Array> {
    const asked = Array.from({ length: PIECES_AT_ONCE }, async (_, index) => {
      const request = encodeMessage({ digest, offset: offset + index * bytesMax, bytesMax });
      const answer = await this.#node.request(aid, 'release.read?', request, TASK_LIMITS.answerMsMax);
      return decodeMessage(MESSAGES['release.read?'].response, answer).data.slice();
    });
    const pieces = await Promise.all(asked);
    const short = pieces.findIndex(({ length }) => length < bytesMax);
    return concat(...(short < 0 ? pieces : pieces.slice(0, short + 1)));
  }
}
