/** Schedules as the running agent has them: loaded when one is kept, or a person first has to do with them. */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import type { Problem } from '#agent/api/protocol.ts';
import type { ApiHandlers } from '#agent/api/server.ts';
import type { Schedules } from '#agent/features/workflows/schedules.ts';
import type { Log } from '#core/log/log.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { createSystemClock } from '#mesh/driver/clock.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';

export interface ScheduleKeeperOptions {
  readonly node: MeshNode;
  readonly stateDirectory: string;
  readonly clockRate: number;
  /** The same ways as of a person at this node. */
  readonly ask: ApiHandlers['ask'];
  readonly act: ApiHandlers['act'];
  readonly log: Log;
}

export class ScheduleKeeper {
  readonly handlers: Pick<ApiHandlers, 'schedule-draft' | 'schedule-add' | 'schedules' | 'schedule' | 'schedule-run' | 'schedule-dismiss' | 'schedule-remove'>;
  readonly #options: ScheduleKeeperOptions;
  readonly #path: string;
  #loading: Promise<Schedules> | null = null;
  #loaded: Schedules | null = null;

  constructor(options: ScheduleKeeperOptions) {
    this.#options = options;
    this.#path = join(options.stateDirectory, 'schedules');
    this.handlers = {
      'schedule-draft': async ({ steps }) => (await this.#load()).draft(steps),
      'schedule-add': async ({ sentence, steps }) => (await this.#load()).add(sentence, steps),
      schedules: async () => (this.#loaded === null && !this.#isKept() ? [] : (await this.#load()).list()),
      schedule: async ({ schedule }) => (await this.#load()).show(schedule),
      'schedule-run': async ({ schedule }) => (await this.#load()).runNow(schedule),
      'schedule-dismiss': async ({ schedule }) => (await this.#load()).dismiss(schedule),
      'schedule-remove': async ({ schedule }) => (await this.#load()).remove(schedule),
    };
  }

  /** Go on with what is kept. */
  start(): void {
    if (!this.#isKept()) return;
    this.#load().catch((error: unknown) => {
      const text = `schedules do not run: ${messageOf(error)}`;
      this.#options.node.record({ code: 'SCHEDULES_DAMAGED', severity: 'critical', text });
    });
  }

  /** What schedules have to tell, for the status. */
  problems(): readonly Problem[] {
    return (this.#loaded?.list() ?? []).flatMap(({ id, sentence, told }) =>
      told === null
        ? []
        : [
            {
              code: 'SCHEDULE_TELLS',
              severity: 'warning',
              text: `"${sentence}": ${told.text}`,
              next: `\`robonet schedule show ${id.slice(0, 8)}\` has all of it; \`robonet schedule dismiss ${id.slice(0, 8)}\` when you have seen to it.`,
            },
          ],
    );
  }

  async stop(): Promise<void> {
    // Where they could not be read there is nothing to stop, and that was told.
    await this.#loading?.catch(() => undefined);
    this.#loaded?.stop();
  }

  #isKept(): boolean {
    return (statSync(this.#path, { throwIfNoEntry: false })?.size ?? 0) > 0;
  }

  #load(): Promise<Schedules> {
    this.#loading ??= this.#open();
    return this.#loading;
  }

  async #open(): Promise<Schedules> {
    const { node, clockRate, ask, act, log } = this.#options;
    const { Schedules } = await import('#agent/features/workflows/schedules.ts');
    const schedules = new Schedules({
      mesh: node,
      ways: { ask: async (request) => ask(request), act: async (request) => act(request), request: (id) => node.highRiskRequest(id) },
      clock: createSystemClock(clockRate),
      path: this.#path,
      log,
    });
    schedules.start();
    this.#loaded = schedules;
    return schedules;
  }
}
