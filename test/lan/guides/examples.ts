/** Reads the examples out of the pages in docs/guides. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const FOLDER = join(import.meta.dirname, '../../../docs/guides');
const SHELL_LANGUAGES = ['sh', 'bash', 'console'];
const DATA_LANGUAGES = ['', 'text', 'yaml', 'json', 'ini', 'toml'];
/** `$ ` or, where a guide names the computer, `valley$ `. */
const PROMPT = /^([\w-]*)\$ +/;
const OUR_COMMAND = /^(?:[\w-]*\$ +)?(?:sudo )?(?:robonet|provision) /m;
const SHELL_COMMENT = /\S +# /;

export interface Block {
  readonly language: string;
  readonly text: string;
  readonly line: number;
}

export interface Example {
  /** A shell command without its prompt and comment, or a whole program. */
  readonly text: string;
  readonly line: number;
  /** False for a program in another language, which the runner cannot type. */
  readonly isCommand: boolean;
  /** The computer that the prompt names, or an empty text. */
  readonly prompt: string;
}

/** The guides' file names, without `.md`. */
export function guideNames(): string[] {
  return readdirSync(FOLDER).flatMap((file) => /^(.+)\.md$/.exec(file)?.[1] ?? []);
}

export function readGuide(name: string): string {
  return readFileSync(join(FOLDER, `${name}.md`), 'utf8');
}

/** The fenced blocks of a page, also those that are indented in a list. */
export function blocksIn(page: string): Block[] {
  return Array.from(page.matchAll(/^( *)```(.*)\n([^]*?)^\1```/gm), ({ 1: indent, 2: language, 3: text, index }) => ({
    language: language!.trim(),
    text: text!.replaceAll(new RegExp(`^${indent}`, 'gm'), ''),
    line: page.slice(0, index).split('\n').length + 1,
  }));
}

/** Every block is an example, unless it shows a file or output. */
export function examplesIn(page: string): Example[] {
  return blocksIn(page).flatMap((block) => {
    const { language, text, line } = block;
    const isData = DATA_LANGUAGES.includes(language);
    const looksLikeShell = (isData && OUR_COMMAND.test(text)) || (language === '' && SHELL_COMMENT.test(text));
    if (SHELL_LANGUAGES.includes(language) || looksLikeShell) return commandsIn(block);
    return isData ? [] : [{ text, line, isCommand: false, prompt: '' }];
  });
}

/** In a block with prompts, the other lines are output. */
function commandsIn({ text, line }: Block): Example[] {
  const hasPrompts = text.split('\n').some((each) => PROMPT.test(each));
  // One line, a line that continues after a backslash, or a function.
  const statements = text.matchAll(/^.* \{\n[^]*?^\}$|^(?:.*\\\n)*.+$/gm);
  return Array.from(statements).flatMap(({ 0: statement, index }) => {
    const prompt = PROMPT.exec(statement);
    const command = withoutComment(statement.replace(PROMPT, ''));
    if (command === '' || (hasPrompts && prompt === null)) return [];
    const linesBefore = text.slice(0, index).split('\n').length - 1;
    return { text: command, line: line + linesBefore, isCommand: true, prompt: prompt?.[1] ?? '' };
  });
}

function withoutComment(statement: string): string {
  return statement.replaceAll(/("[^"]*"|'[^']*')|(?:^|\s+)#.*/g, '$1').trim();
}
