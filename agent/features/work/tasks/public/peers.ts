/** Typed requests about tasks to other nodes. */
import { decodeMessage, encodeMessage } from '#agent/platform/peers/messages.ts';
import type { StreamClient } from '#agent/platform/calls/streams.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Millis } from '#core/time/time.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { NodeView, StatusView } from '#mesh/node/state/views.ts';
import { TASK_LIMITS as LIMITS } from './limits.ts';
import { type ResponseOf, MESSAGES, type RequestOf, type TaskMethod } from './messages.ts';
import type { Party } from './task.ts';

/** The parts of the mesh node that tasks use. */
export type TaskMesh = Pick<MeshNode, 'status' | 'ownStatus' | 'memberView' | 'request' | 'record'>;

export class Peers {
  readonly mesh: TaskMesh;
  readonly streams: StreamClient;
  /** Set when the agent stops; nothing is retried after that. */
  isClosed = false;
  #current: StatusView | null = null;

  constructor(mesh: TaskMesh, streams: StreamClient) {
    this.streams = streams;
    this.mesh = mesh;
  }

  /** Returns the mesh's status. It is cached until the next microtask, so that synchronous callers share one copy. */
  status(): StatusView {
    if (this.#current === null) {
      this.#current = this.mesh.status();
      queueMicrotask(() => {
        this.#current = null;
      });
    }
    return this.#current;
  }

  get self(): Party {
    const { aid, name } = this.mesh.ownStatus().self;
    return { aid, name };
  }

  /** All other online members. */
  online(): readonly NodeView[] {
    return this.status().nodes.filter(({ self, liveness }) => !self && liveness === 'up');
  }

  isOnline(aid: string): boolean {
    const member = this.mesh.memberView(aid);
    return member?.self === false && member.liveness === 'up';
  }

  /** The node's name, or a prefix of its AID if it is no longer a member. */
  nameOf(aid: string): string {
    return this.mesh.memberView(aid)?.name ?? aid.slice(0, 15);
  }

  async ask<Name extends TaskMethod>(
    aid: string,
    method: Name,
    request: RequestOf<Name>,
    timeoutMs: Millis = LIMITS.answerMsMax,
  ): Promise<ResponseOf<Name>> {
    const answer = await this.mesh.request(aid, method, encodeMessage(request), timeoutMs);
    return decodeMessage(MESSAGES[method].response, answer) as ResponseOf<Name>; // the schema of this very method
  }

  /** Reads a task's state from a node. Rejects a response that is about another task or too large. */
  async read(aid: string, request: RequestOf<'task.read?'>, timeoutMs?: Millis): Promise<ResponseOf<'task.read?'>> {
    const answer = await this.ask(aid, 'task.read?', request, timeoutMs);
    if ((answer.task === null || answer.task.id === request.id) && answer.output.length <= request.bytesMax)
      return answer;
    throw new Fault(ERROR_CODE.invalidTask, `the response is not for task ${request.id}, or is longer than requested`);
  }

  /**
   * Yields a task's state and its output from `offset` on, as they change. Without a stream, yields only one response,
   * with at most `bytesMax` bytes of output.
   */
  async *follow(
    aid: string,
    id: string,
    offset: number,
    bytesMax: number,
    mayStream: boolean,
  ): AsyncGenerator<ResponseOf<'task.read?'>> {
    const idleTimeoutMs = LIMITS.waitMsMax + LIMITS.answerMsMax;
    if (mayStream) yield* this.streams.open(aid, 'tasks.follow', { id, offset }, { idleTimeoutMs });
    else yield await this.read(aid, { id, offset, bytesMax, waitMs: LIMITS.waitMsMax }, idleTimeoutMs);
  }

  /** Returns how many bytes of output a peer may send in one message, which depends on how far this node trusts it. */
  pieceBytes(aid: string): number {
    const peer = this.mesh.memberView(aid);
    return peer?.trust?.may.includes('call-read-only') === true ? LIMITS.pieceBytes : LIMITS.pieceBytesNewcomer;
  }
}

/** The nodes trusted with work and results, the most trusted first. */
export function mostTrusted(nodes: readonly NodeView[]): readonly NodeView[] {
  return nodes
    .filter(({ trust }) => trust?.may.includes('receive-workloads') === true)
    .sort((a, b) => (b.trust?.score ?? 0) - (a.trust?.score ?? 0) || (a.aid < b.aid ? -1 : 1));
}

/** Returns whether an error leaves it unknown if the request arrived: a timeout or a missing link. */
export function isUnanswered(error: unknown): boolean {
  return isFault(error, ERROR_CODE.peerTimeout) || isFault(error, ERROR_CODE.noLinkToPeer);
}

/** An error handler that turns a member's failure or refusal into null, and rethrows other errors. */
export function notAnswered(error: unknown): null {
  if (isFault(error)) return null;
  throw error;
}
