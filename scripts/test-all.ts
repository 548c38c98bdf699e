/** `npm run test:all`: every test except those of `npm run test:images`. */
import { INTEGRATION_STAGES, QUICK_STAGES, runTestCommand } from '#scripts/quality/test-command.ts';

await runTestCommand({
  name: 'npm run test:all',
  summary: `Runs npm test and npm run test:integration with all their inputs, and also the long tests, the use cases on the
virtual LAN, and fuzzing. It needs root, and takes hours.`,
  stages: [...QUICK_STAGES, ...INTEGRATION_STAGES, 'fuzz'],
  all: true,
  logName: 'test-all.log',
});
