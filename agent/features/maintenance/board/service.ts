import { Mutex } from 'async-mutex';
import { readPageBytes, USUAL_PAGE_BYTES } from '#agent/lib/facts/machine.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { MINUTE } from '#core/time/time.ts';
import { bootLoaderProblems } from './boot-loader.ts';
import { sourceProblems } from './package-sources.ts';
import { PageSizeCrashes } from './page-size.ts';
import { BOARD } from './port.ts';
import { overlayProblems } from './overlay.ts';
import { problemsOf } from './problems.ts';
import { describeChange, needsReboot } from './public/change.ts';
import type { BoardInterface, NodeInterfaces } from './public/schemas.ts';
import { supportProblems } from './support-end.ts';
import { unreliableBridges } from './usb-bridges.ts';

/**
 * How long the list of interfaces is cached. An open page requests it every few seconds, and reading it starts many
 * processes.
 */
const LIST_VALID_MS = MINUTE;

export async function start(platform: Platform): Promise<Service<'board'>> {
  const { clock, machine, members, rpc } = platform;
  const { facts } = await platform.use('hardware');
  const board = machine.use(BOARD);
  const queue = new Mutex();
  let interfaces: readonly BoardInterface[] = [];
  let readAt = -Infinity;

  const report = (ageMsMax: number): Promise<NodeInterfaces> =>
    queue.runExclusive(async () => {
      if (clock.mono() - readAt >= ageMsMax) {
        interfaces = await board.list();
        readAt = clock.mono();
      }
      return { node: members.self().name, interfaces };
    });

  const pageBytes = readPageBytes(facts) ?? USUAL_PAGE_BYTES;
  const crashes = new PageSizeCrashes(platform, pageBytes);
  const examining = platform.health.loop('looking for the cause of a crash');
  const stopListening = platform.node.onEvent(({ code, text }) => {
    if (code !== 'SERVICE_FAILING' || pageBytes <= USUAL_PAGE_BYTES) return;
    examining.runUntilDone(async () => {
      await report(LIST_VALID_MS);
      await crashes.examine(text);
    });
  });

  return {
    provides: {},
    api: {
      'board.interfaces': ({ node }, { signal }) => rpc.call(node, 'board.report', {}, { signal }),
    },
    rpc: {
      'board.report': () => report(LIST_VALID_MS),
    },
    highRiskCommands: {
      'board.change': async (change) => {
        describeChange(await report(0), change);
        await queue.runExclusive(async () => {
          readAt = -Infinity;
          for (const name of change.enable) await board.set(name, true);
          for (const name of change.disable) await board.set(name, false);
        });
        return (await report(0)).interfaces.some(needsReboot) ? 'saved; it needs a reboot' : 'saved';
      },
    },
    problems: () => [
      ...problemsOf(platform, interfaces, unreliableBridges(facts)),
      ...crashes.problems(interfaces),
      ...overlayProblems(facts),
      ...sourceProblems(platform, facts),
      ...bootLoaderProblems(platform, facts),
      ...supportProblems(platform, facts),
    ],
    stop: stopListening,
  };
}
