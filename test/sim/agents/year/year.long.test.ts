/** A whole year, and faults of the product that its checks must notice. */
import { expect, onTestFinished, test } from 'vitest';
import type { SourceChange } from '../../broken-source.ts';
import type { Job, Outcome } from '../job.ts';
import { Simulator } from '../launch.ts';

const BACKUPS = 'agent/features/maintenance/backups';
const LONE_NODE = 2;

async function run(job: Job, changes: readonly SourceChange[] = []): Promise<Outcome> {
  const simulator = await Simulator.build(changes, []);
  onTestFinished(() => simulator.close());
  return simulator.run(job);
}

test('a household keeps every promised generation for 400 days, and levels off', async () => {
  const { violation, history } = await run({ seed: 1, days: 400 });
  expect(violation, history.join('\n')).toBeUndefined();
});

test.each([
  {
    fault: 'too few daily generations',
    check: 'generation-restores',
    change: {
      file: `${BACKUPS}/model/history.ts`,
      from: 'return generations.filter((each, index) =>',
      to: 'return generations.slice(-3).filter((each, index) =>',
    },
  },
  {
    fault: 'a schedule that ignores a corrected clock',
    check: 'backup-runs',
    change: { file: `${BACKUPS}/operations/scheduler.ts`, from: 'this.#followClock(schedule, attempts);', to: '' },
  },
])('$check notices $fault', async ({ check, change }) => {
  const { violation } = await run({ seed: LONE_NODE, days: 14 }, [change]);
  expect(violation?.check).toBe(check);
});
