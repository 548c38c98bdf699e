/** The device program: parses, runs one verb, ends the process. What verbs need is loaded by them. */
import { runProcess } from '#core/node/command-line/process.ts';
import { robonetProgram } from '#agent/program.ts';

const binding = process.send === undefined ? undefined : process.env['ROBONET_BIND'];
if (binding === undefined) void runProcess(robonetProgram);
else void import('#agent/platform/workloads/ports.ts').then(({ passPort }) => passPort(binding));
