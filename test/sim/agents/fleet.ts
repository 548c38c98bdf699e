/** The figures of a simulated fleet of remote devices, for the benchmark. */
import { join } from 'node:path';
import { Simulator } from './launch.ts';

interface FleetFigures {
  /** The devices that run the new version. */
  readonly completed: number;
  /** From the deployment until it is done. */
  readonly virtualMs: number;
  /** The mean of the devices, both directions, in the second minute after the update. */
  readonly idleBytesPerDay: number;
}

/** Throws unless every device completes it. */
export async function stagedUpdate(devices: 10 | 100): Promise<FleetFigures> {
  const simulator = await Simulator.build([], [join(import.meta.dirname, 'scenarios/remote-fleet.ts')]);
  try {
    const [scenario] = await simulator.scenarios(`: ${devices} devices`);
    const { history, violation } = await simulator.run({ seed: 1, scenario });
    const [, figures] = / figures (.*)/.exec(history.join('\n')) ?? [];
    if (figures === undefined) throw new Error(`the update of ${devices} devices failed: ${violation?.text}`);
    return JSON.parse(figures) as FleetFigures;
  } finally {
    simulator.close();
  }
}
