/** Reads an app from this computer's files. */
import { opendirSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { relative } from 'node:path';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { type FileProblem, formatProblems } from '#core/node/user-files/problem.ts';
import { printable } from '#core/terminal/table.ts';
import { Findings } from './parser/field.ts';
import { loadProject, type Project, type ProjectOptions } from './parser/project.ts';
import type { Host } from './parser/sources.ts';
import { errors } from './errors.ts';
import { APP_LIMITS as LIMITS } from './limits.ts';
import { type App, appOf } from './translation/app.ts';

export interface Reading {
  readonly findings: Findings;
  /** Undefined if the files are not valid. */
  readonly project: Project | undefined;
  /** Undefined if they cannot be deployed. */
  readonly app: App | undefined;
}

export function readApp(options: ProjectOptions): Reading {
  const host: Host = {
    home: options.environment['HOME'] ?? homedir(),
    read: (path) => readTextFile(path, LIMITS.fileBytesMax),
    kindOf,
  };
  const findings = new Findings();
  const project = loadProject(host, options, findings);
  return { findings, project, app: project && appOf(project, host, findings) };
}

export function optionsOf(invocation: Invocation, { env }: VerbContext): ProjectOptions {
  return {
    workingDirectory: process.cwd(),
    files: [...invocation.arguments, ...invocation.texts('file')],
    environment: env,
    name: invocation.text('name'),
    profiles: invocation.texts('profile'),
    envFiles: invocation.texts('envFile'),
  };
}

/** Prints the warnings, and throws the errors. */
export function deployable({ findings, app }: Reading, { output }: VerbContext): App {
  for (const warning of inOrder(findings.warnings)) output.complain(printable(formatProblems('', [warning])));
  if (app === undefined) throw refusal(findings.errors);
  return app;
}

export function refusal(problems: readonly FileProblem[]): Fault {
  return new Fault(errors['RN-APP-001'], formatProblems('', inOrder(problems)));
}

function inOrder(problems: readonly FileProblem[]): readonly FileProblem[] {
  const shown = problems.map(({ file = '', ...rest }) => ({
    ...rest,
    file: file.startsWith(`${process.cwd()}/`) ? relative('.', file) : file,
  }));
  return shown.sort((a, b) => a.file.localeCompare(b.file) || a.line - b.line);
}

function kindOf(path: string): ReturnType<Host['kindOf']> {
  try {
    if (!statSync(path).isDirectory()) return 'file';
    const folder = opendirSync(path);
    const isEmpty = folder.readSync() === null;
    folder.closeSync();
    return isEmpty ? 'empty folder' : 'folder';
  } catch (error) {
    // A folder that this user may not read, such as a database's, must not pass for an empty one.
    return (error as NodeJS.ErrnoException).code === 'EACCES' ? 'folder' : 'missing';
  }
}
