/** `npm run test:integration`: the tests that must pass before a merge, and that `npm test` leaves out. */
import { INTEGRATION_COMMAND, INTEGRATION_STAGES, runTestCommand } from '#scripts/quality/test-command.ts';

await runTestCommand({
  name: INTEGRATION_COMMAND,
  summary: `Runs what npm test leaves out: the simulators, the build, the tests of the executables, journeys on a virtual LAN,
and the tests that start agents or other programs. It needs root, and installs the Debian packages that it uses.`,
  stages: INTEGRATION_STAGES,
  all: false,
  logName: 'test-integration.log',
});
