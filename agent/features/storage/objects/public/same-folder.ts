import { statSync } from 'node:fs';

/** Whether two paths lead to the same folder, possibly through a link or a bind mount. */
export function isSameFolder(one: string, other: string): boolean {
  const [first, second] = [one, other].map((path) => statSync(path, { throwIfNoEntry: false, bigint: true }));
  return one === other || (first !== undefined && first.dev === second?.dev && first.ino === second.ino);
}
