/** All fault codes, with one file per area. A code is never reused for another meaning. */
import { actionFaults } from '#core/errors/action-faults.ts';
import { agentFaults } from '#core/errors/agent-faults.ts';
import { commandLineFaults } from '#core/errors/command-line-faults.ts';
import { fileFaults } from '#core/errors/file-faults.ts';
import { hardwareFaults } from '#core/errors/hardware-faults.ts';
import { httpFaults } from '#core/errors/http-faults.ts';
import { meshFaults } from '#core/errors/mesh-faults.ts';
import { provisionFaults } from '#core/errors/provision-faults.ts';
import { streamFaults } from '#core/errors/stream-faults.ts';
import { taskFaults } from '#core/errors/task-faults.ts';
import { storeFaults } from '#core/errors/store-faults.ts';

export const catalogue = {
  ...commandLineFaults,
  ...agentFaults,
  ...hardwareFaults,
  ...httpFaults,
  ...meshFaults,
  ...streamFaults,
  ...storeFaults,
  ...provisionFaults,
  ...taskFaults,
  ...actionFaults,
  ...fileFaults,
};
