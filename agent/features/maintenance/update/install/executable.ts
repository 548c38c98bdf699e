/** The port to the agent's own executable. */
import { selfCommand } from '#agent/platform/host/self-command.ts';
import { STATE_DIRECTORY } from '#agent/platform/host/paths.ts';
import type { Port } from '#agent/platform/machine/machine.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { packagedExecutablePath } from '#provisioner/target/paths.ts';
import { leavePushed, type Pushed } from './pushed.ts';

export interface Executable {
  /** Throws if no start script would install a release. */
  checkReplaceable(): void;
  /** Stops this agent. Its start script then verifies and installs the downloaded release. */
  replace(pushed: Pushed): void;
}

export const EXECUTABLE: Port<Executable> = {
  name: "the agent's executable",
  deadlines: {},
  linux: ({ stateDirectory }) => ({
    checkReplaceable() {
      const [executable, ...words] = selfCommand();
      if (words.length > 0) throw new Fault(ERROR_CODE.cannotSelfUpdate, 'this agent runs from source');
      if (executable === packagedExecutablePath)
        throw new Fault(ERROR_CODE.cannotSelfUpdate, 'this agent belongs to the Debian package robonet');
      const isService = stateDirectory === STATE_DIRECTORY && process.getuid?.() === 0 && process.pid !== 1;
      if (!isService) throw new Fault(ERROR_CODE.cannotSelfUpdate, 'this agent is not installed as a service');
    },
    replace(pushed) {
      leavePushed(stateDirectory, pushed);
      process.kill(process.pid, 'SIGTERM');
    },
  }),
};
