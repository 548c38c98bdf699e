/** Whether a healthy app and its agent survive a neighbour that exhausts the machine. */
import { measuredInLab } from '#bench/in-lab.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';
import { prepareAppMesh } from '#test/images/app-mesh.ts';

export interface Pressure {
  readonly containersRestarted: number;
  readonly hasMoved: boolean;
  readonly agentKills: number;
  readonly agentRestarts: number;
  /** Requests to the healthy app, each with 30 s to respond. */
  readonly requests: number;
  readonly failedRequests: number;
  /**
   * How often the container that exhausts the machine was killed. With `imagesLoaded`, it shows that there was
   * pressure.
   */
  readonly hogKills: number;
  readonly imagesLoaded: number;
  readonly isHogNamed: boolean;
}

export async function run({ brief, minutes = brief ? 3 : 20 }: SuiteOptions): Promise<SuiteResult> {
  await prepareAppMesh();
  const figures = (await measuredInLab('bench/pressure/inside.ts', String(minutes))) as Pressure;
  const lines = [
    `in ${minutes} minutes, the hog was killed ${figures.hogKills} times and ${figures.imagesLoaded} images were loaded`,
    `healthy app: ${figures.containersRestarted} containers restarted, ${figures.hasMoved ? 'moved' : 'not moved'}`,
    `requests to it: ${figures.failedRequests} of ${figures.requests} failed`,
    `agent: killed by the kernel ${figures.agentKills} times, restarted ${figures.agentRestarts} times`,
    `status ${figures.isHogNamed ? 'names' : 'does not name'} the hog`,
  ];
  return { figures, table: lines.join('\n') };
}
