import { Semaphore } from '#agent/platform/control/concurrency.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { MINUTE } from '#core/time/time.ts';
import { BOARD } from './port.ts';
import { problemsOf } from './problems.ts';
import { describeChange, needsReboot } from './public/change.ts';
import type { BoardInterface, NodeInterfaces } from './public/schemas.ts';
import { unreliableBridges } from './usb-bridges.ts';

/** An open page asks every few seconds, and reading starts many processes. */
const LIST_VALID_MS = MINUTE;

export async function start(platform: Platform): Promise<Service<'board'>> {
  const { clock, machine, members, rpc } = platform;
  const { facts } = await platform.use('hardware');
  const board = machine.use(BOARD);
  const queue = new Semaphore(1);
  let interfaces: readonly BoardInterface[] = [];
  let readAt = -Infinity;

  const report = (ageMsMax: number): Promise<NodeInterfaces> =>
    queue.run(async () => {
      if (clock.mono() - readAt >= ageMsMax) {
        interfaces = await board.list();
        readAt = clock.mono();
      }
      return { node: members.self().name, interfaces };
    });

  return {
    api: { 'board.interfaces': ({ node }, { signal }) => rpc.call(node, 'board.report', {}, { signal }) },
    rpc: { 'board.report': () => report(LIST_VALID_MS) },
    operations: {
      'board.change': async (change) => {
        describeChange(await report(0), change);
        await queue.run(async () => {
          readAt = -Infinity;
          for (const name of change.enable) await board.set(name, true);
          for (const name of change.disable) await board.set(name, false);
        });
        return (await report(0)).interfaces.some(needsReboot) ? 'saved; it needs a reboot' : 'saved';
      },
    },
    problems: () => problemsOf(platform, interfaces, unreliableBridges(facts)),
  };
}
