/**
 * Resolves a skill to its command. The submitter of a task names the skill, and each node's owner configures its
 * program. Pure.
 */
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { TaskOrder } from './public/task.ts';

/** The program and leading arguments of each skill. */
export type Skills = Readonly<Record<string, readonly string[]>>;

/** The command to run for an order. An unregistered skill never falls back to a program of that name. */
export function commandFor(
  { command, isSkill = false }: Pick<TaskOrder, 'command' | 'isSkill'>,
  skills: Skills,
): readonly string[] {
  if (!isSkill) return command;
  const [name = '', ...words] = command;
  const registered = Object.hasOwn(skills, name) ? skills[name] : undefined;
  if (registered === undefined)
    throw new Fault(
      ERROR_CODE.noNodeAcceptsTask,
      `this node has no skill '${name}' (\`skills\` in its configuration)`,
      {
        next: inTerminal(`Register it with \`robonet config set skills.${name} PROGRAM --node NODE\`.`),
      },
    );
  return [...registered, ...words];
}
