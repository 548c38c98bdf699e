/** Registered skills: the asker says what is to be done, and the owner of each node with which program. Pure. */
import { Fault } from '#core/errors/fault.ts';
import type { TaskOrder } from './task.ts';

/** By name: the program, and its first words. */
export type Skills = Readonly<Record<string, readonly string[]>>;

/** What is run here for this order. A skill that is not registered is never taken for a program of that name. */
export function commandFor({ command, isSkill = false }: Pick<TaskOrder, 'command' | 'isSkill'>, skills: Skills): readonly string[] {
  if (!isSkill) return command;
  const [name = '', ...words] = command;
  const registered = Object.hasOwn(skills, name) ? skills[name] : undefined;
  if (registered === undefined)
    throw new Fault('RN-TASK-002', `this node has no skill '${name}' (\`skills\` in its configuration)`, {
      next: `Register it with \`robonet config set skills.${name} PROGRAM --node NODE\`.`,
    });
  return [...registered, ...words];
}
