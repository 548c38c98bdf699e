/** Reads a Compose project from texts. */
import { appOf } from '#agent/features/deploy/services/public/compose/translation/app.ts';
import { Findings } from '#agent/lib/compose/field.ts';
import { documentOf, loadProject } from '#agent/lib/compose/project.ts';

/** `files` are in /opt/kim/My_Shop. An empty name after the last slash is an empty folder. */
export function read(files, options = {}, { existing = [], findings = new Findings() } = {}) {
  const directory = '/opt/kim/My_Shop';
  const all = new Map(
    Object.entries(typeof files === 'string' ? { 'compose.yaml': files } : files).map(([path, text]) => [
      `${directory}/${path}`,
      text,
    ]),
  );
  const host = {
    home: '/opt/kim',
    read: (path) =>
      all.has(path)
        ? { kind: 'text', text: all.get(path) }
        : { kind: 'problem', why: 'there is no such file', missing: true },
    readBytes: (path) =>
      all.has(path)
        ? { kind: 'bytes', bytes: Buffer.from(all.get(path)) }
        : { kind: 'problem', why: 'there is no such file', missing: true },
    kindOf: (path) =>
      all.has(path)
        ? 'file'
        : all.has(`${path}/`)
          ? 'empty folder'
          : all.keys().some((other) => other.startsWith(`${path}/`))
            ? 'folder'
            : 'missing',
  };
  const project = loadProject(host, { workingDirectory: directory, files: [], environment: {}, ...options }, findings);
  const app = project && appOf(project, host, findings, existing);
  const lines = (problems) =>
    problems.map(({ file, line, text }) => `${file.replace(`${directory}/`, '')}:${line}: ${text}`);
  return {
    model: project && documentOf(project),
    app,
    errors: lines(findings.errors),
    warnings: lines(findings.warnings),
  };
}
/** Its first line is line 4. */
export const web = (...lines) => `services:\n  web:\n    image: web\n${lines.map((line) => `    ${line}\n`).join('')}`;
