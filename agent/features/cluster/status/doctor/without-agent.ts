/** What `doctor` can say when the agent is not running: interfaces, multicast, addresses typed, disk. */
import { lastEnd } from '#agent/api/last-end.ts';
import { Discovery } from '#agent/features/cluster/discovery/public/discovery.ts';
import { runDoctor } from './doctor.ts';
import type { DoctorReport } from './report.ts';
import { loadConfig } from '#agent/platform/config/load-config.ts';
import { RUN_DIRECTORY, STATE_DIRECTORY } from '#agent/platform/host/paths.ts';

/** Examine this machine from the command line's own process. */
export async function doctorWithoutAgent(peers: readonly string[]): Promise<DoctorReport> {
  const settings = await loadConfig(undefined, {});
  const discovery = new Discovery({
    missesNobody: () => false,
    chosen: settings.interfaces,
    multicast: settings.discovery,
    onHint: () => undefined,
    onInterfaces: () => undefined,
    log: () => undefined,
  });
  await discovery.start();
  try {
    return await runDoctor({
      selfName: settings.name,
      discovery,
      discoveryEnabled: settings.discovery,
      status: null,
      ping: null,
      peers: [...settings.peers, ...peers],
      portDefault: settings.port,
      stateDirectory: STATE_DIRECTORY,
      ended: lastEnd(RUN_DIRECTORY),
      binding: null,
    });
  } finally {
    await discovery.stop();
  }
}
