/** Runs the tasks of federated meshes, on the gateway. */
import { hash, randomBytes } from 'node:crypto';
import { TASK_LIMITS as LIMITS } from './public/limits.ts';
import { limitsOf } from './public/sites.ts';
import type { Task } from './public/task.ts';
import { decodeMessage, encodeMessage } from '#agent/platform/peers/messages.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import type { SiteView } from '#mesh/driver/federation.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import { SUMMARY } from '#mesh/federation/site-order.ts';
import { fitting } from './placement.ts';
import { type SiteCall, type SiteRefusal, siteRequest, type SiteResponse } from './site-messages.ts';
import type { Tasks } from './tasks.ts';

type Start = Extract<SiteCall, { kind: 'start' }>;
type Started = SiteResponse<'start'>['result'];

/** This gateway's record of the tasks of one federated mesh. */
interface Guest {
  /** A random id of this record, which is replaced whenever `starts` is cleared. */
  epoch: string;
  readonly starts: Map<string, Promise<Started>>;
  readonly running: Set<string>;
}

const newEpoch = (): string => randomBytes(8).toString('hex');

export class SiteServer {
  readonly #tasks: Tasks;
  readonly #mesh: Pick<MeshNode, 'status' | 'record'>;
  readonly #guests = new Map<string, Guest>();

  constructor(tasks: Tasks, mesh: Pick<MeshNode, 'status' | 'record'>) {
    this.#tasks = tasks;
    this.#mesh = mesh;
  }

  async answer(site: SiteView, body: Uint8Array): Promise<Uint8Array> {
    const guest = this.#guests.get(site.aid) ?? { epoch: newEpoch(), starts: new Map(), running: new Set() };
    this.#guests.set(site.aid, guest);
    return encodeMessage(await this.#respond(site, guest, decodeMessage(siteRequest, body)));
  }

  async #respond(site: SiteView, guest: Guest, call: SiteCall): Promise<SiteResponse<SiteCall['kind']>> {
    if (call.kind === 'offer') {
      const refusal = this.#refusalOf(site, call.needs, call.memoryBytes);
      return { refusal, epoch: guest.epoch, timeoutMs: limitsOf(site.exports).timeoutMs };
    }
    // The local id depends on the caller, so a mesh reaches only its own tasks.
    const id = hash('sha256', `${site.aid} ${call.id}`).slice(0, 16);
    if (call.kind === 'start') return { result: await this.#startOnce(site, guest, { ...call, id }) };
    await guest.starts.get(id);
    if (call.kind === 'write') return { taken: await this.#tasks.write(id, call.offset, call.data) };
    const task = await this.#find(guest, id);
    if (task === undefined) return { task: null, output: new Uint8Array(0) };
    if (call.kind === 'cancel') {
      await this.#tasks.cancel(id);
      return {};
    }
    await task.beyond(call.offset, LIMITS.siteWaitMs);
    const { state, exitCode, tookMs, outputBytes } = task.view;
    return {
      task: { state, exitCode, tookMs, outputBytes },
      output: task.transcript.read(call.offset, LIMITS.pieceBytes),
    };
  }

  #refusalOf({ exports }: SiteView, needs: string, memoryBytes: number | null): SiteRefusal | null {
    if (memoryBytes !== null && memoryBytes > (limitsOf(exports).memoryBytes ?? 0)) return 'memory';
    if (needs !== '' && (!exports.includes(SUMMARY) || /\b(?:folder|skill)>?=/.test(needs))) return 'private-needs';
    try {
      fitting(this.#mesh.status(), { needs, prefers: '', on: null }, '');
      return null;
    } catch (error) {
      if (isFault(error)) return 'no-node';
      throw error;
    }
  }

  async #startOnce(site: SiteView, guest: Guest, call: Start): Promise<Started> {
    const { id, epoch, needs, order } = call;
    const earlier = guest.starts.get(id);
    if (earlier !== undefined) return earlier;
    // Another gateway made the offer, and may have started the task.
    if (epoch !== guest.epoch) return (await this.#find(guest, id)) === undefined ? 'unknown' : 'started';
    const refusal = this.#refusalOf(site, needs, order.memoryBytes);
    if (refusal !== null) return refusal;
    if (guest.running.size >= limitsOf(site.exports).tasks) return 'busy';
    if (guest.starts.size >= LIMITS.keptMax) {
      guest.starts.clear();
      guest.epoch = newEpoch();
    }
    const started = this.#start(site, guest, call);
    guest.starts.set(id, started);
    return started;
  }

  async #start({ aid, name, exports }: SiteView, guest: Guest, { id, needs, order }: Start): Promise<Started> {
    const limits = limitsOf(exports);
    const timeoutMs = Math.min(order.timeoutMs, limits.timeoutMs);
    guest.running.add(id);
    try {
      const task = await this.#tasks.runFor(
        { ...order, id, attempt: 1, timeoutMs, memoryBytes: order.memoryBytes ?? limits.memoryBytes },
        needs,
      );
      void task.over.then(() => guest.running.delete(id));
      this.#mesh.record({
        code: 'SITE_WORKED',
        severity: 'info',
        text: `${name} started the task ${id}`,
        data: { site: aid },
      });
      return 'started';
    } catch (error) {
      guest.running.delete(id);
      guest.starts.delete(id);
      if (!isFault(error)) throw error;
      return error.code === ERROR_CODE.taskLimitReached ? 'busy' : 'no-node';
    }
  }

  /**
   * Finds a task anywhere in this mesh, or returns undefined. An unfinished task that an earlier gateway started counts
   * towards the other mesh's limit from then on.
   */
  async #find({ running }: Guest, id: string): Promise<Task | undefined> {
    try {
      const task = await this.#tasks.find(id);
      if (!task.isOver && !running.has(id)) {
        running.add(id);
        void task.over.then(() => running.delete(id));
      }
      return task;
    } catch (error) {
      if (isFault(error, ERROR_CODE.taskNotFound)) return undefined;
      throw error;
    }
  }
}
