/** Sends a query to the selected nodes in parallel, and answers queries about this node. Loaded on first use. */
import * as z from 'zod';
import type { FactsRoot } from '#agent/lib/facts/facts-root.ts';
import { decodeMessage, encodeMessage } from '#agent/platform/peers/messages.ts';
import { select } from '#agent/platform/peers/selection.ts';
import type { Machine } from '#agent/platform/machine/machine.ts';
import type { FeatureState } from '#agent/platform/state/state.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { nearest } from '#core/terminal/suggest.ts';
import { type Millis, SECOND } from '#core/time/time.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Outcome } from './public/outcome.ts';
import type { AnswerRows } from './public/answer-rows.ts';
import { packAnswer, unpackAnswer } from './answer-codec.ts';
import type { Answerer, HealthSource } from './answers/answer.ts';
import { disk, inventory, load, memory, temperature } from './answers/machine.ts';
import { health, healthOf } from './answers/health.ts';
import { logs } from './answers/logs.ts';
import { ping, processes } from './answers/others.ts';
import { ports } from './answers/ports.ts';
import { addresses, services } from './answers/system.ts';
import { security } from './answers/security.ts';
import { SingleFlight } from './single-flight.ts';
import { PROBE_METHOD, PortScanner } from './port-scanner.ts';
import { QUESTION_LIMITS } from './public/limits.ts';
import type { Question, Row } from './public/question.ts';
import { type QuestionName, questionOf, QUESTIONS } from './public/registry.ts';

const ANSWERERS: Readonly<Record<QuestionName, Answerer>> = {
  inventory,
  health,
  temperature,
  disk,
  memory,
  load,
  processes,
  ping,
  security,
  ports,
  logs,
  services,
  addresses,
};

/** The RPC methods for queries. The public method needs the right `read`, and the private method the right `work`. */
export const PUBLIC_VERB = 'question?';
export const PRIVATE_VERB = 'question';

/** Every RPC method that members call for queries. */
export type QuestionVerb = typeof PUBLIC_VERB | typeof PRIVATE_VERB | typeof PROBE_METHOD;

const asked = z.strictObject({
  name: z.string().max(32),
  bytesMax: z.int().min(0),
  subject: z.string().max(64).optional(),
});
/**
 * The largest answer, in bytes, from a member that is not trusted yet and from other members. Both leave room for the
 * frame.
 */
const BYTES_NEWCOMER = 3_600;
const BYTES = 60_000;

/** The user's query. */
export interface AskRequest {
  readonly question: string;
  readonly needs: string;
  /** Node names; empty selects all nodes that meet `needs`. */
  readonly on: readonly string[];
  readonly deadlineMs?: Millis | undefined;
  /** Requests only the rows about this subject, so that a node may skip the work for other rows. */
  readonly subject?: string | undefined;
}

/** The parts of the mesh node that queries use. */
export type AskedMesh = Pick<MeshNode, 'status' | 'ownStatus' | 'ping' | 'request' | 'linkedHost'>;

/** Queries that are installed at run time. A node that answers one announces `query=NAME`. */
export interface QuerySource {
  questions(): readonly Question[];
  ask(name: string, aid: string, deadlineMs: Millis): Promise<readonly Row[]>;
}

export class Questions {
  source: QuerySource | undefined;
  readonly #mesh: AskedMesh;
  readonly #facts: FactsRoot;
  readonly #health: HealthSource;
  readonly #state: FeatureState;
  readonly #machine: Machine;
  readonly #fresh = new SingleFlight<readonly Row[]>();
  readonly #scanner: PortScanner;

  constructor(mesh: AskedMesh, facts: FactsRoot, health: HealthSource, state: FeatureState, machine: Machine) {
    this.#machine = machine;
    this.#state = state;
    this.#health = health;
    this.#mesh = mesh;
    this.#facts = facts;
    this.#scanner = new PortScanner(mesh);
  }

  /** Handles a member's request. */
  async answer(body: Uint8Array, verb: QuestionVerb, from: string): Promise<Uint8Array> {
    if (verb === PROBE_METHOD) return this.#scanner.answer(body, from);
    const { name, bytesMax, subject } = decodeMessage(asked, body);
    const question = questionOf(name);
    if (question === undefined)
      throw new Fault(ERROR_CODE.invalidTask, `this node does not support the query "${name}"`);
    if (question.isPrivate && verb === PUBLIC_VERB)
      throw new Fault(ERROR_CODE.invalidTask, `"${name}" is available only to members that may start work`);
    return packAnswer(await this.#own(question, subject), bytesMax);
  }

  /** Sends a query to the selected nodes, and returns one outcome for each node, sorted by name. */
  async ask({ question: typed, needs, on, subject, ...request }: AskRequest): Promise<readonly Outcome[]> {
    const question = questionOf(typed);
    const { source } = this;
    const installed = source?.questions().find(({ name }) => name === typed);
    const { deadlineMs = ((question ?? installed)?.tookMsMax ?? 0) + QUESTION_LIMITS.slackMs } = request;
    const askAll = (wanted: string, answerOf: (node: NodeView) => Promise<AnswerRows>): Promise<readonly Outcome[]> => {
      const nodes = [...select(this.#mesh.status(), { needs: wanted, on })].sort((a, b) => (a.name < b.name ? -1 : 1));
      return Promise.all(nodes.map((node) => this.#askOne(node, answerOf, deadlineMs)));
    };
    if (question?.name === 'health') {
      await this.#health.refresh(() => SECOND);
      const current = this.#health.current();
      return askAll(needs, async (node) => ({ rows: healthOf(node, current), left: 0 }));
    }
    if (question !== undefined) return askAll(needs, (node) => this.#answerOf(node, question, deadlineMs, subject));
    if (source === undefined || installed === undefined) return unknownQuestion(typed);
    return askAll(`${needs} query=${typed}`, async ({ aid }) => ({
      rows: await source.ask(typed, aid, deadlineMs),
      left: 0,
    }));
  }

  #own({ name }: Question & { readonly name: QuestionName }, wanted: string | undefined): Promise<readonly Row[]> {
    const subject = questionOf(name)?.subjects?.find((known) => known === wanted);
    const key = `${name} ${subject ?? ''}`;
    const look = async (): Promise<readonly Row[]> =>
      ANSWERERS[name]({
        facts: this.#facts,
        mesh: this.#mesh,
        health: this.#health,
        state: this.#state,
        machine: this.#machine,
        subject,
      });
    // A security scan is never served from the cache, because people repeat it to check a change that they have just
    // made.
    return name === 'security' ? this.#fresh.getUncached(key, look) : this.#fresh.get(key, look);
  }

  async #askOne(
    node: NodeView,
    answerOf: (node: NodeView) => Promise<AnswerRows>,
    deadlineMs: Millis,
  ): Promise<Outcome> {
    const { aid, name } = node;
    if (!node.self && node.liveness !== 'up') return { kind: 'silent', aid, name, why: 'offline' };
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<never>((_resolve, reject) => {
      timer = systemClock.after(deadlineMs, () => {
        reject(new Fault(ERROR_CODE.peerTimeout, 'late'));
      });
    });
    try {
      return { kind: 'answered', aid, name, ...(await Promise.race([late, answerOf(node)])) };
    } catch (error) {
      if (!isFault(error)) throw error;
      if (error.code === ERROR_CODE.peerTimeout)
        return { kind: 'silent', aid, name, why: `no answer within ${formatDuration(deadlineMs)}` };
      // A remote refusal starts with the node's name.
      const why = error.message.startsWith(`${name}: `) ? error.message.slice(name.length + 2) : error.message;
      return { kind: error.code === ERROR_CODE.noLinkToPeer ? 'silent' : 'failed', aid, name, why };
    } finally {
      clearTimeout(timer);
    }
  }

  async #answerOf(
    node: NodeView,
    question: Question & { readonly name: QuestionName },
    deadlineMs: Millis,
    subject: string | undefined,
  ): Promise<AnswerRows> {
    const packed = node.self
      ? packAnswer(await this.#own(question, subject), BYTES)
      : await this.#request(node, question, deadlineMs, subject);
    const answer = unpackAnswer(question, packed);
    return question.name === 'ports' ? { ...answer, rows: await this.#scanner.complete(node, answer) } : answer;
  }

  async #request(
    node: NodeView,
    { name, isPrivate }: Question,
    deadlineMs: Millis,
    subject: string | undefined,
  ): Promise<Uint8Array> {
    const bytesMax = node.trust?.may.includes('call-read-only') === true ? BYTES : BYTES_NEWCOMER;
    const question = encodeMessage({ name, bytesMax, ...(subject !== undefined && { subject }) });
    return this.#mesh.request(node.aid, isPrivate ? PRIVATE_VERB : PUBLIC_VERB, question, deadlineMs);
  }
}

function unknownQuestion(typed: string): never {
  const names = QUESTIONS.map(({ name }) => name);
  const near = nearest(typed, names);
  throw new Fault(
    ERROR_CODE.invalidTask,
    `unknown query '${typed}'${near === undefined ? `; the queries are ${names.join(', ')}` : ` (did you mean ${near}?)`}`,
  );
}
