/** The program `provision`: hands its table of verbs to the command line of this process. */
import { runProcess } from '#core/node/command-line/process.ts';
import { program } from '#provisioner/commands/program.ts';
import { runAsAskpass } from '#provisioner/ssh/askpass.ts';

if (!runAsAskpass()) void runProcess(program);
