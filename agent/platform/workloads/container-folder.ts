/** The folder through which the agent and a service's scripts communicate. It holds secrets, so it is root's alone. */
import { chmodSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { file } from './container-mounts.ts';
import type { Plan } from './container-plan.ts';
import type { BundledFile } from './containers.ts';

export class ServiceFolder {
  readonly path: string;

  constructor(path: string) {
    this.path = path;
  }

  get exists(): boolean {
    return existsSync(this.path);
  }

  readPlan(): Plan {
    return JSON.parse(this.read('plan.json') || '{"containers":[],"ports":[]}') as Plan;
  }

  writePlan(plan: Plan): void {
    this.writeText('plan.json', JSON.stringify(plan));
  }

  /** The command that runs one of its scripts. */
  script(name: string, ...words: readonly string[]): readonly string[] {
    return ['/bin/sh', join(this.path, name), ...words];
  }

  read(name: string): string | undefined {
    // Most files that the monitor asks for are absent, and an exception costs more than this.
    if (!existsSync(join(this.path, name))) return undefined;
    try {
      return readFileSync(join(this.path, name), 'utf8').trim();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      throw error;
    }
  }

  writeText(name: string, text: string): void {
    this.write([file(name, text)]);
  }

  /** Writes files into the folder. Each is replaced atomically, because a script may be reading it. */
  write(files: readonly BundledFile[]): void {
    const temporary = join(this.path, '.new');
    mkdirSync(this.path, { recursive: true, mode: 0o700 });
    rmSync(temporary, { force: true });
    for (const { path, mode, content } of files) {
      const target = join(this.path, path);
      mkdirSync(content === null ? target : dirname(target), { recursive: true });
      // The agent's umask hides files from a container's other users.
      for (let parent = dirname(target); parent.length > this.path.length; parent = dirname(parent))
        chmodSync(parent, 0o755);
      if (content === null) {
        chmodSync(target, mode | 0o700);
        continue;
      }
      writeFileSync(temporary, content, 'base64');
      chmodSync(temporary, mode);
      renameSync(temporary, target);
    }
  }

  /** Writes the files of a version, and removes those that only the version before had. */
  install(files: readonly BundledFile[]): void {
    const paths = new Set(files.map(({ path }) => path));
    const earlier = JSON.parse(this.read('files.json') ?? '[]') as readonly string[];
    this.remove(earlier.filter((path) => !paths.has(path)));
    this.write([file('files.json', JSON.stringify([...paths])), ...files]);
  }

  remove(names: readonly string[]): void {
    for (const name of names) rmSync(join(this.path, name), { recursive: true, force: true });
  }

  /** Deletes the folder. The plan is deleted first, so that it never refers to a missing script. */
  delete(): void {
    this.remove(['plan.json', '.']);
  }
}
