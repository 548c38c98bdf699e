/** Takes the place of `node:sqlite` in the bundle. SQLite writes past `node:fs`, so a power cut loses none of its commits. */
import { realPathOf } from './files.ts';
import { currentProcess } from './processes.ts';

export class DatabaseSync extends process.getBuiltinModule('node:sqlite').DatabaseSync {
  constructor(path: string, options = {}) {
    const { host, resources } = currentProcess();
    super(path === ':memory:' ? path : realPathOf(host, path), options);
    resources.add(() => {
      if (this.isOpen) super.close();
    });
  }
}
