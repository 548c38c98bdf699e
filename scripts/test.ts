/** `npm test`: the tests that need only Node. */
import { INTEGRATION_COMMAND, QUICK_STAGES, runTestCommand } from '#scripts/quality/test-command.ts';

await runTestCommand({
  name: 'npm test',
  summary: `Runs the static checks, the unit tests, and a sample of the simulators and of the tests with whole agents.
It needs neither root nor any program besides Node.`,
  stages: QUICK_STAGES,
  all: false,
  logName: 'test.log',
  next: `The build, the virtual LAN, and the other tests with simulators, agents and programs did not run. Next, as root: ${INTEGRATION_COMMAND}`,
});
