/** Runs tasks on federated meshes, and mirrors their output here. Every call can be repeated, so a task outlasts a lost link. */
import { TASK_LIMITS as LIMITS } from './public/limits.ts';
import { commandWords } from './public/order.ts';
import type { Peers } from './public/peers.ts';
import { withOutputs } from './public/result-files.ts';
import { OFFLOAD, siteNamed } from './public/sites.ts';
import type { Party, Task, TaskOrder } from './public/task.ts';
import type { TaskEnd } from './public/task-states.ts';
import { HEAD_BYTES } from './public/transcript.ts';
import { decodeMessage, encodeMessage } from '#agent/platform/peers/messages.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { SECOND } from '#core/time/time.ts';
import { BORDER_LIMITS } from '#mesh/border/limits.ts';
import type { Federation } from '#mesh/driver/federation.ts';
import { coalesce } from './coalesce.ts';
import { giveUp } from './follower.ts';
import {
  SITE_RESPONSES,
  type SiteCall,
  type SiteRefusal,
  type SiteResponse,
  type SiteTaskOrder,
} from './site-messages.ts';

const RETRY_MS = SECOND;
/** The bytes reserved for the fields of a `start` call other than its order. */
const ENVELOPE_BYTES = 1_200;
const REFUSALS: Readonly<Record<SiteRefusal | 'not-allowed' | 'unsupported', readonly [cause: string, next: string]>> =
  {
    'no-node': ['has no node that can run it', 'Ask for less with --needs, or ask its owner.'],
    'private-needs': ['does not share these capabilities', 'Omit --needs, or ask its owner to allow `capability`.'],
    memory: ['does not allow that much memory', 'Omit --memory, or ask its owner to allow `megabytes=N`.'],
    'not-allowed': [
      'does not allow commands from this mesh',
      'Ask its owner to allow `command` with `robonet federation allow`.',
    ],
    unsupported: ['runs a release that takes no tasks', 'Ask its owner to update, or use `robonet federation run`.'],
  };
const REASONS: Readonly<Record<TaskEnd, string | null>> = {
  done: null,
  cancelled: 'the other mesh stopped it',
  timeout: "it reached its timeout, or the other mesh's time limit",
  overflow: `it wrote more than ${formatBytes(LIMITS.outputBytesMax)}, the limit on another mesh`,
  unknown: 'its node in the other mesh failed: the outcome is unknown',
};

/** A federated mesh that has offered to run a task. */
export interface SiteOffer extends Party {
  readonly epoch: string;
  readonly timeoutMs: number;
}

export class SiteClient {
  readonly #federation: Federation;
  readonly #peers: Peers;

  constructor(federation: Federation, peers: Peers) {
    this.#federation = federation;
    this.#peers = peers;
  }

  named(typed: string): Party | undefined {
    return siteNamed({ federation: this.#federation, status: () => this.#peers.status() }, typed);
  }

  /**
   * Asks a federated mesh whether it can run a task, without sending the command. Throws if the mesh is unreachable or
   * cannot run it.
   */
  async offer(site: Party, order: TaskOrder, needs: string): Promise<SiteOffer> {
    const { memoryBytes } = siteOrderOf(order);
    const { refusal, ...offer } = await this.#call(site, { kind: 'offer', needs, memoryBytes });
    if (refusal !== null) throw refused(site, refusal);
    return { aid: site.aid, name: site.name, ...offer };
  }

  /**
   * Returns the offer of the first mesh that can run the task, or undefined if none can. Asks all federated meshes for
   * `any`, and only those with the right `offload` otherwise.
   */
  async choose(among: 'offload' | 'any', order: TaskOrder, needs: string): Promise<SiteOffer | undefined> {
    const sites = this.#federation.sites().filter(({ exports }) => among === 'any' || exports.includes(OFFLOAD));
    return Promise.any(sites.map((site) => this.offer(site, order, needs))).catch(() => undefined);
  }

  /** Starts the task, unless it was recovered, and follows it until it ends or this agent stops. */
  async run(
    task: Task,
    start?: { readonly order: TaskOrder; readonly needs: string; readonly epoch: string },
  ): Promise<void> {
    try {
      if (start !== undefined) await this.#start(task, start.order, start.needs, start.epoch);
      await this.#follow(task);
    } catch (error) {
      if (!isFault(error)) throw error;
      if (!this.#peers.isClosed) giveUp(task, error.message);
    }
  }

  async input(task: Task, chunks: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<void> {
    let offset = 0;
    const send = async (data: Uint8Array | null): Promise<void> => {
      while (!(await this.write(task, offset, data))) signal.throwIfAborted();
      offset += data?.length ?? 0;
    };
    for await (const chunk of coalesce(chunks)) {
      if (task.isOver) return;
      await send(chunk);
    }
    await send(null);
  }

  /** Writes to a remote task's standard input at `offset`; null closes it. Returns false if the caller must retry. */
  async write(task: Task, offset: number, data: Uint8Array | null): Promise<boolean> {
    if (task.view.state === 'waiting') await task.beyond(Infinity, RETRY_MS);
    const { id, state } = task.view;
    if (state !== 'running') return task.isOver;
    for (let at = 0; at < (data?.length ?? 1); at += LIMITS.pieceBytes) {
      const piece = data?.subarray(at, at + LIMITS.pieceBytes) ?? null;
      const { taken } = await this.#callWithRetries(task, { kind: 'write', id, offset: offset + at, data: piece });
      if (!taken) return false;
    }
    return true;
  }

  /**
   * Cancels a task on a federated mesh. Returns that mesh if it has not confirmed the cancellation yet; it is then
   * notified when the link returns.
   */
  async cancel(task: Task, reason: string): Promise<readonly Party[]> {
    if (task.isOver) return [];
    const { id, node, state } = task.view;
    const end = (why: string): void => task.end({ state: 'cancelled', exitCode: null, reason: why, tookMs: null });
    // Ending the task here also stops the attempts to start it.
    if (state !== 'running') end(reason);
    const told = this.#callWithRetries(task, { kind: 'cancel', id }).then(
      () => [],
      () => [node],
    );
    const unreached = await Promise.race([told, systemClock.sleep(LIMITS.cancelMsMax).then(() => [node])]);
    end(
      unreached.length === 0
        ? reason
        : `${reason} while ${node.name} was unreachable; that takes effect only once the link is back`,
    );
    return unreached;
  }

  async #start(task: Task, order: TaskOrder, needs: string, firstEpoch: string): Promise<void> {
    const { id, node } = task.view;
    for (let epoch = firstEpoch; !task.isOver;) {
      const { result } = await this.#callWithRetries(task, {
        kind: 'start',
        id,
        epoch,
        needs,
        order: siteOrderOf(order),
      });
      if (result === 'started') return task.move({ state: 'running', startedAt: systemClock.wall(), position: null });
      if (result === 'unknown') return giveUp(task, `${node.name} restarted while it took the task`);
      if (result !== 'busy')
        return task.end({ state: 'cancelled', exitCode: null, reason: refused(node, result).message, tookMs: null });
      if (task.view.position === null) task.move({ position: 1 });
      await systemClock.sleep(RETRY_MS);
      ({ epoch } = await this.#callWithRetries(task, { kind: 'offer', needs, memoryBytes: order.memoryBytes }));
    }
  }

  async #follow(task: Task): Promise<void> {
    const { id, node } = task.view;
    let missingSince: number | undefined;
    while (!task.isOver) {
      const { task: remote, output } = await this.#callWithRetries(task, {
        kind: 'read',
        id,
        offset: task.transcript.length,
      });
      // A new gateway may need a moment to find the task.
      missingSince = remote === null ? (missingSince ?? systemClock.mono()) : undefined;
      if (systemClock.mono() - (missingSince ?? Infinity) > LIMITS.silentMsMax)
        return giveUp(task, `${node.name} no longer has the task`);
      if (task.transcript.length + output.length > LIMITS.outputBytesMax + HEAD_BYTES)
        return giveUp(task, `${node.name} reported more output than the limit allows`);
      if (task.view.state === 'running') task.copy(output);
      if (remote !== null && task.transcript.length >= remote.outputBytes) {
        const { state, exitCode, tookMs } = remote;
        if (state !== 'waiting' && state !== 'running')
          return task.end({ state, exitCode, tookMs, reason: REASONS[state] });
      }
      if (output.length === 0) await systemClock.sleep(RETRY_MS / 4);
    }
  }

  /** Repeats a call while the mesh is unreachable. */
  async #callWithRetries<Call extends SiteCall>(task: Task, call: Call): Promise<SiteResponse<Call['kind']>> {
    const { node } = task.view;
    const deadline = systemClock.mono() + LIMITS.siteSilentMsMax;
    while (!this.#peers.isClosed && (!task.isOver || call.kind === 'cancel') && systemClock.mono() < deadline) {
      if (this.named(node.aid) === undefined)
        throw new Fault(ERROR_CODE.unknownFederatedMesh, `the federation with ${node.name} has ended`);
      try {
        return await this.#call(node, call);
      } catch (error) {
        if (!isFault(error, ERROR_CODE.noLinkToPeer)) throw error;
      }
      await systemClock.sleep(RETRY_MS);
    }
    throw new Fault(
      ERROR_CODE.noLinkToPeer,
      `${node.name} has not responded for ${formatDuration(LIMITS.siteSilentMsMax)}`,
    );
  }

  async #call<Call extends SiteCall>(site: Party, call: Call): Promise<SiteResponse<Call['kind']>> {
    const result = await this.#federation.call(site.aid, encodeMessage(call));
    if (result === 'unreachable')
      throw new Fault(ERROR_CODE.noLinkToPeer, `the mesh ${site.name} is unreachable`, {
        next: inTerminal('`robonet federation` shows the state of its link.'),
      });
    if (typeof result === 'string') throw refused(site, result);
    return decodeMessage(SITE_RESPONSES[call.kind], result) as SiteResponse<Call['kind']>;
  }
}

function refused({ name }: Party, refusal: keyof typeof REFUSALS): Fault {
  const [cause, next] = REFUSALS[refusal];
  return new Fault(ERROR_CODE.federatedJobFailed, `the mesh ${name} ${cause}`, {
    effect: 'The task did not run.',
    changedNothing: true,
    next,
  });
}

/**
 * Returns the part of an order that may be sent to another mesh. Throws if the task uses anything else, or its command
 * is too long.
 */
function siteOrderOf(order: TaskOrder): SiteTaskOrder {
  const { environment, timeoutMs, memoryBytes, input, files } = order;
  if (order.isSkill === true || (order.grantToken ?? order.image ?? order.fromStore ?? order.toStore) !== undefined)
    throw new Fault(
      ERROR_CODE.invalidTask,
      'secrets, grants, skills, images and the store are not available on another mesh',
      {
        next: inTerminal('Send what the command needs with --file or on standard input.'),
      },
    );
  const sent = {
    command: withOutputs(order, order.command),
    environment,
    timeoutMs,
    memoryBytes,
    input,
    ...(files && { files }),
  };
  const bytesMax = BORDER_LIMITS.callBytesMax - ENVELOPE_BYTES;
  if (encodeMessage(sent).length > bytesMax || !commandWords.safeParse(sent.command).success)
    throw new Fault(
      ERROR_CODE.invalidTask,
      `the command and its variables are too long for another mesh, which takes ${formatBytes(bytesMax)}`,
      { next: inTerminal('Use --script or --file.') },
    );
  return sent;
}
