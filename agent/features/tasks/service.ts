/**
 * Tasks and questions as the running agent has them: loaded when a person or a member first has to do with one, because most agents start for something else. What a former agent left behind
 * is looked at some time after the start; what waits in its queue, at once.
 */
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { ApiHandlers } from '#agent/api/server.ts';
import type { FactsRoot } from '#agent/features/hardware/facts/facts-root.ts';
import type { Questions, QuestionVerb } from '#agent/features/queries/questions.ts';
import type { HandOver } from '#agent/features/tasks/hand-over.ts';
import type { TaskVerb } from '#agent/features/tasks/messages.ts';
import type { SiteOutcome, SiteRequest } from '#agent/features/tasks/site-command.ts';
import type { Skills } from '#agent/features/tasks/skills.ts';
import type { Tasks } from '#agent/features/tasks/tasks.ts';
import type { Log } from '#core/log/log.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';

const VERBS = ['task.busy?', 'task.start', 'task.read?', 'task.write', 'task.cancel', 'task.dismiss', 'task.copy'] as const satisfies readonly TaskVerb[];
const QUESTION_VERBS = ['question?', 'question', 'ports.knock?'] as const satisfies readonly QuestionVerb[];

export interface WorkOptions {
  readonly node: MeshNode;
  readonly stateDirectory: string;
  readonly facts: FactsRoot;
  /** The owner lets others run commands here. */
  readonly isOpen: boolean;
  readonly skills: Skills;
  /** Tasks of one person that run at one time. */
  readonly runningPerOwnerMax: number;
  /** This node is taken out of service. */
  readonly isDraining: () => boolean;
  readonly log: Log;
}

/** The methods of the local API that are about tasks. */
export type WorkHandlers = Pick<ApiHandlers, 'run' | 'run-all' | 'place-set' | 'ask' | 'task-read' | 'task-write' | 'task-cancel' | 'tasks'>;

export class Work {
  readonly handlers: WorkHandlers;
  readonly #options: WorkOptions;
  readonly #folder: string;
  readonly #later: NodeJS.Timeout;
  #tasks: Promise<Tasks> | null = null;
  #questions: Promise<Questions> | null = null;

  constructor(options: WorkOptions) {
    this.#options = options;
    this.#folder = join(options.stateDirectory, 'tasks');
    for (const verb of VERBS) options.node.handle(verb, async (body, from) => (await this.#load()).desk.answer(verb, body, from));
    for (const verb of QUESTION_VERBS) options.node.handle(verb, async (body, from) => (await this.#loadQuestions()).answer(body, verb, from));
    this.handlers = {
      run: async (request) => (await this.#load()).run(request),
      'run-all': async (request) => (await this.#load()).runAll(request),
      'place-set': async (wish) => (await this.#load()).placeSet(wish),
      ask: async (request) => (await this.#loadQuestions()).ask(request),
      'task-read': async ({ task, offset, waitMs }) => (await this.#load()).read(task, offset, waitMs),
      'task-write': async ({ task, offset, data }) => ({
        taken: await (await this.#load()).write(task, offset, data === null ? null : Buffer.from(data, 'base64')),
      }),
      'task-cancel': async ({ task }) => (await this.#load()).cancel(task),
      tasks: async () => (await this.#load()).list(),
    };
    const isAwaited = (statSync(`${this.#folder}.queue`, { throwIfNoEntry: false })?.size ?? 0) > 0;
    this.#later = setTimeout(
      () => {
        if (!existsSync(this.#folder)) return;
        this.#load()
          .then((tasks) => tasks.tidyUp())
          .catch((error: unknown) => {
            options.log('warning', `what was left of former tasks cannot be tidied up: ${messageOf(error)}`);
          });
      },
      isAwaited ? SECOND : MINUTE,
    ).unref();
  }

  /** A command of another mesh, to its end. */
  async runForSite(request: SiteRequest): Promise<SiteOutcome | 'failed' | 'unknown-outcome'> {
    const [{ runForSite }, tasks] = await Promise.all([import('#agent/features/tasks/site-command.ts'), this.#load()]);
    return runForSite(tasks, request);
  }

  /** What this node alone has of tasks; null where it has never had to do with any. */
  async handOver(): Promise<HandOver | null> {
    return this.#tasks === null && !existsSync(this.#folder) ? null : (await this.#load()).handOver;
  }

  async stop(): Promise<void> {
    clearTimeout(this.#later);
    if (this.#tasks !== null) await (await this.#tasks).close();
  }

  #load(): Promise<Tasks> {
    this.#tasks ??= this.#open();
    return this.#tasks;
  }

  #loadQuestions(): Promise<Questions> {
    this.#questions ??= import('#agent/features/queries/questions.ts').then(({ Questions }) => new Questions(this.#options.node, this.#options.facts));
    return this.#questions;
  }

  async #open(): Promise<Tasks> {
    const { node, skills, isOpen, runningPerOwnerMax, isDraining, log } = this.#options;
    const [{ Tasks }, { wallOfThisMachine }] = await Promise.all([import('#agent/features/tasks/tasks.ts'), import('#agent/platform/sandbox/this-machine.ts')]);
    return new Tasks({ mesh: node, folder: this.#folder, wall: wallOfThisMachine, skills, isOpen, runningPerOwnerMax, isDraining, log });
  }
}
