/**
 * File transfer between nodes. Contents travel as streams. The chunked calls give a file's size and an upload's offset,
 * and serve the API methods `file-read` and `file-bring`.
 */
import { createHash } from 'node:crypto';
import * as z from 'zod';
import { decodeMessage, encodeMessage } from '#agent/platform/peers/messages.ts';
import { findMember, membersOf } from '#agent/platform/peers/selection.ts';
import type { StreamClient } from '#agent/platform/calls/streams.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { handOver } from '#core/node/block-pool.ts';
import { SECOND } from '#core/time/time.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { StagingArea, Piece } from './staging-area.ts';
import { FILE_LIMITS as LIMITS } from './public/limits.ts';
import { LISTED_NAME, type ListedFile, listFolder } from './named-folder.ts';
import { type FileRange, readPiece, versionOf, withPublicFile } from './public-file.ts';
import { Retry } from './public/retry.ts';

const count = z.int().min(0);
const bytes = z.custom<Uint8Array>((value) => value instanceof Uint8Array);
const path = z.string().min(1).max(LIMITS.pathCharactersMax);
const digest = z.string().regex(/^[0-9a-f]{64}$/);
const PIECE_MS_MAX = 30 * SECOND;
/**
 * The chunk sizes in bytes, largest first: for trust level T2, for T1, and for members that have not earned trust yet.
 */
const SIZES = [LIMITS.pieceBytesMax, LIMITS.pieceBytesKnown, LIMITS.pieceBytesNewcomer] as const;

/** The request and response schemas of the file RPC methods between members. Every method requires trust level T2. */
const MESSAGES = {
  'file.read': {
    request: z.strictObject({ path, offset: count, bytesMax: z.int().min(1).max(LIMITS.pieceBytesMax) }),
    response: z.strictObject({ size: count, version: z.string().max(200), data: bytes }),
  },
  'file.digest': {
    request: z.strictObject({ path }),
    response: z.strictObject({ digest, version: z.string().max(200) }),
  },
  'folder.list': {
    request: z.strictObject({
      folder: z.string().max(63),
      after: z.string().max(200),
      bytesMax: z.int().min(1).max(LIMITS.pieceBytesMax),
    }),
    response: z.strictObject({
      path,
      files: z.array(z.strictObject({ name: z.string().regex(LISTED_NAME), size: count })),
      isEnd: z.boolean(),
    }),
  },
  'file.bring': {
    request: z.strictObject({ digest, size: count, offset: count, data: bytes }),
    response: z.strictObject({ there: count }),
  },
} as const;

/** The error codes that a peer returns in its response, so that the caller can throw the same code. */
const REFUSALS = [ERROR_CODE.fileNotServed, ERROR_CODE.noSpaceForFile] as const;
const TEXT_CHARACTERS_MAX = 500;
const refused = z.strictObject({ refused: z.enum(REFUSALS), text: z.string().max(TEXT_CHARACTERS_MAX) });

export type FileMethod = keyof typeof MESSAGES;
type RequestOf<Method extends FileMethod> = z.infer<(typeof MESSAGES)[Method]['request']>;
type ResponseOf<Method extends FileMethod> = z.infer<(typeof MESSAGES)[Method]['response']>;

export class Transfers {
  readonly #mesh: Pick<MeshNode, 'status' | 'request'>;
  readonly #streams: StreamClient;
  readonly #staging: StagingArea;
  readonly #folders: Readonly<Record<string, string>>;
  /** The index into `SIZES` of the chunk size that last worked, by member id. */
  readonly #sizes = new Map<string, number>();

  /** `folders` maps the names of this node's named folders to their paths. */
  constructor(
    mesh: Pick<MeshNode, 'status' | 'request'>,
    streams: StreamClient,
    staging: StagingArea,
    folders: Readonly<Record<string, string>> = {},
  ) {
    this.#folders = folders;
    this.#mesh = mesh;
    this.#streams = streams;
    this.#staging = staging;
  }

  /** Handles a member's request. */
  async answer(method: FileMethod, body: Uint8Array, from: string): Promise<Uint8Array> {
    try {
      return encodeMessage(await this.#here(method, decodeMessage(MESSAGES[method].request, body) as never, from));
    } catch (error) {
      const refused = isFault(error) ? REFUSALS.find((code) => code === error.code) : undefined;
      if (refused === undefined || !isFault(error)) throw error;
      return encodeMessage({ refused, text: error.message.slice(0, TEXT_CHARACTERS_MAX) });
    }
  }

  async stat(node: string, file: string): Promise<{ readonly size: number; readonly version: string }> {
    this.#checkAdmitted();
    const { size, version } = await this.#ask(
      findMember(membersOf(this.#mesh.status()), node),
      'file.read',
      { path: file, offset: 0, bytesMax: 1 },
      PIECE_MS_MAX,
    );
    return { size, version };
  }

  /**
   * Yields a file's bytes from a node. After a broken link or a restart of that node's agent, resumes at the offset
   * reached.
   */
  async *download(node: string, range: FileRange, signal?: AbortSignal): AsyncGenerator<Uint8Array> {
    const retry = new Retry();
    for (let { offset } = range; ;) {
      const rest = { ...range, offset };
      try {
        const chunks = this.#streams.open(node, 'files.download', rest, signal && { signal });
        for await (const chunk of chunks) {
          offset += chunk.length;
          yield handOver(chunk);
          retry.progressed();
        }
        return;
      } catch (error) {
        this.#checkAdmitted();
        await retry.after(error, signal);
      }
    }
  }

  /** Throws if the mesh has banned this node. A banned node has no links, so waiting for a link would not help. */
  #checkAdmitted(): void {
    const { state, stateReason } = this.#mesh.status();
    if (state === 'refused') throw new Fault(ERROR_CODE.nodeNotPermitted, `the mesh refuses this node: ${stateReason}`);
  }

  /** Uploads chunks to a file that awaits approval on `node`, and returns how many bytes that node now has. */
  async upload(node: string, file: Omit<Piece, 'data'>, chunks: AsyncIterable<Uint8Array>): Promise<number> {
    let { offset } = file;
    for await (const length of this.#streams.open(node, 'files.upload', file, { upload: chunks })) offset = length;
    return offset;
  }

  /** Reads one chunk of a file from `node`, as large as the link allows. */
  async read(node: string, file: { readonly path: string; readonly offset: number }): Promise<ResponseOf<'file.read'>> {
    const member = findMember(membersOf(this.#mesh.status()), node);
    return this.#fitting(member, (bytesMax) => this.#ask(member, 'file.read', { ...file, bytesMax }, PIECE_MS_MAX));
  }

  async digest(node: string, file: string): Promise<ResponseOf<'file.digest'>> {
    return this.#ask(
      findMember(membersOf(this.#mesh.status()), node),
      'file.digest',
      { path: file },
      LIMITS.digestMsMax,
    );
  }

  /** Lists all files in one of the node's named folders. */
  async list(node: string, folder: string): Promise<{ readonly path: string; readonly files: readonly ListedFile[] }> {
    const member = findMember(membersOf(this.#mesh.status()), node);
    const files: ListedFile[] = [];
    for (;;) {
      const after = files.at(-1)?.name ?? '';
      const answer = await this.#fitting(member, (bytesMax) =>
        this.#ask(member, 'folder.list', { folder, after, bytesMax }, PIECE_MS_MAX),
      );
      files.push(...answer.files);
      if (answer.isEnd) return { path: answer.path, files };
      if (answer.files.length === 0 || files.length > LIMITS.listedFilesMax)
        throw new Fault(
          ERROR_CODE.fileNotServed,
          `${member.name}: ${answer.path} has more files than can be listed (${String(LIMITS.listedFilesMax)})`,
        );
    }
  }

  /** Uploads one chunk, or as much of it as the link allows, and returns how many bytes of the file `node` now has. */
  async bring(node: string, piece: RequestOf<'file.bring'>): Promise<number> {
    const member = findMember(membersOf(this.#mesh.status()), node);
    const bring = (bytesMax: number) =>
      this.#ask(member, 'file.bring', { ...piece, data: piece.data.subarray(0, bytesMax) }, PIECE_MS_MAX);
    return (await this.#fitting(member, bring)).there;
  }

  /**
   * Calls `ask` with ever smaller chunk sizes until one fits the link's message limit, and remembers that size. The
   * limit was fixed when the link opened.
   */
  async #fitting<Value>(member: NodeView, ask: (bytesMax: number) => Promise<Value>): Promise<Value> {
    for (let at = this.#sizes.get(member.aid) ?? 0; ; at += 1) {
      try {
        const answer = await ask(SIZES[at] ?? LIMITS.pieceBytesNewcomer);
        this.#sizes.set(member.aid, at);
        return answer;
      } catch (error) {
        // Either the request or the response was too large; each has its own error code.
        if (
          !(isFault(error, ERROR_CODE.messageTooLarge) || isFault(error, ERROR_CODE.peerRefused)) ||
          at >= SIZES.length - 1
        )
          throw error;
      }
    }
  }

  async #ask<Method extends FileMethod>(
    member: NodeView,
    method: Method,
    request: RequestOf<Method>,
    timeoutMs: number,
  ): Promise<ResponseOf<Method>> {
    if (member.self) return this.#here(method, request, member.aid);
    const answer = await this.#mesh.request(member.aid, method, encodeMessage(request), timeoutMs);
    const said = decodeMessage(z.union([refused, MESSAGES[method].response]), answer);
    if ('refused' in said) throw new Fault(said.refused, `${member.name}: ${said.text}`);
    return said as ResponseOf<Method>; // the schema is the method's own
  }

  async #here<Method extends FileMethod>(
    method: Method,
    request: RequestOf<Method>,
    from: string,
  ): Promise<ResponseOf<Method>> {
    const does: { readonly [One in FileMethod]: (asked: RequestOf<One>) => Promise<ResponseOf<One>> } = {
      'file.read': ({ path: file, offset, bytesMax }) =>
        withPublicFile(file, (fd, stats) => ({
          size: stats.size,
          version: versionOf(stats),
          data: readPiece(fd, offset, bytesMax),
        })),
      'file.digest': ({ path: file }) =>
        withPublicFile(file, async (fd, stats) => {
          const hash = createHash('sha256');
          for (let offset = 0; ;) {
            const piece = readPiece(fd, offset, LIMITS.pieceBytesMax);
            if (piece.length === 0) return { digest: hash.digest('hex'), version: versionOf(stats) };
            hash.update(piece);
            offset += piece.length;
            // Yields, so that a large file does not block the agent.
            await new Promise((resolve) => setImmediate(resolve));
          }
        }),
      'folder.list': async ({ folder, after, bytesMax }) => {
        const place = this.#folders[folder];
        if (place === undefined) throw new Fault(ERROR_CODE.fileNotServed, `it has no folder named ${folder}`);
        return { path: place, ...listFolder(place, after, bytesMax) };
      },
      'file.bring': async (piece) => ({ there: this.#staging.take(piece, from) }),
    };
    return does[method](request);
  }
}
