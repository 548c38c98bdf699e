/** The command templates of `map` and of workers. */
import { checkTemplate, commandFor } from '#agent/features/work/pools/arguments.ts';
import { utf8 } from '#core/bytes/bytes.ts';
import { isFault } from '#core/errors/fault.ts';
import type { FuzzTarget } from '#scripts/fuzz/target.ts';
import { promise } from '../promises.ts';

export const poolTargets: readonly FuzzTarget[] = [
  {
    name: 'map-template',
    promise: 'an item never changes the program, the number of arguments, or the script of `sh -c`',
    // One line for the item, then one for each word.
    seeds: () => ['a b\nconvert\n{}\n{/.}.png', '$(id)\nsh\n-c\necho "$1"\nsh', 'x\nsh\n-c\necho {}'].map(utf8),
    tokens: ['{}', '{.}', '{//}', '\nsh\n', '\n-c\n', '\n-o\n'].map(utf8),
    run: (input) => {
      const [item = '', ...template] = new TextDecoder().decode(input).split('\n');
      try {
        checkTemplate(template);
      } catch (error) {
        if (isFault(error)) return false;
        throw error;
      }
      const command = commandFor(template, item);
      promise(command[0] === template[0], 'the program is the same');
      promise(command.length === commandFor(template, '').length, 'the number of arguments is the same');
      const isScript = template[0] === 'sh' && template[1] === '-c' && !/^[-+]/.test(template[2] ?? '');
      promise(!isScript || command[2] === template[2], 'the script is the same');
      return true;
    },
  },
];
