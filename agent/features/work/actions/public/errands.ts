/** Declares the commands that move data between the user's terminal and nodes. Each needs an implementation in `agent/features/interfaces/language/do-errand.ts`. */
import type { Orderable } from './orderable.ts';

/** Matches a path on the user's computer. Excludes characters that need a shell to expand, such as `~` and `*`. */
const PATH_HERE = /^[\w./][\w./+@=-]{0,299}$/;
const PATH_THERE = /^(?=.{2,300}$)(\/[\w.+@=-]+)+$/;

export const ERRANDS = [
  {
    name: 'run-script',
    operation: null,
    summary: 'run a local script in the sandbox (`robonet run --script`)',
    input: { form: '<script>', text: 'a local file', patterns: [PATH_HERE], wordsMin: 1, wordsMax: 1 },
    needs: "the skill code-execution and the script's interpreter",
    term: 'code-execution',
    done: 'output, errors and exit code of each node',
    isErrand: true,
  },
  {
    name: 'run-skill',
    operation: null,
    summary: 'run a skill that nodes have registered, in the sandbox (`robonet run --skill`)',
    input: {
      form: '<skill>',
      text: 'the name of a skill',
      patterns: [/^[a-z0-9][a-z0-9-]{0,39}$/],
      wordsMin: 1,
      wordsMax: 1,
    },
    needs: 'a skill of this name (`skills` in its configuration)',
    term: 'skill=*',
    done: 'output, errors and exit code of each node',
    isErrand: true,
  },
  {
    name: 'fetch-file',
    operation: null,
    summary: 'fetch a file from nodes (`robonet file get`)',
    input: { form: '<path>', text: 'an absolute path', patterns: [PATH_THERE], wordsMin: 1, wordsMax: 1 },
    needs: 'the file, world-readable',
    done: 'the file of each node in this folder, as NODE-NAME, with the right checksum',
    isErrand: true,
  },
  {
    name: 'push-file',
    operation: 'file-put',
    summary: 'copy a local file to nodes, one at a time (`robonet file put`)',
    input: {
      form: '<from> <path>',
      text: 'a local file and an absolute target path',
      patterns: [PATH_HERE, PATH_THERE],
      wordsMin: 2,
      wordsMax: 2,
    },
    needs: 'the target folder',
    done: 'the file is in place with the right checksum',
    isErrand: true,
  },
] as const satisfies readonly Orderable[];

export type ErrandName = (typeof ERRANDS)[number]['name'];
