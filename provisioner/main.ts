/** The entry point of `provision`. */
import { runProcess } from '#core/node/command-line/process.ts';
import { program } from '#provisioner/commands/program.ts';
import { runAsAskpass } from '#provisioner/ssh/askpass.ts';

if (!runAsAskpass()) void runProcess(program);
