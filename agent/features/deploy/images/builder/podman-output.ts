/** Separates what a build's commands print from Podman's reports on the instructions that it was given. Pure. */

const LINE_CHARACTERS_MAX = 4_096;
/** Podman's progress. A command's last output may precede it without a line break. */
const REPORT = /(?:STEP \d+\/\d+: [A-Z]+ .*|^COMMIT|^--> (?:Using cache )?[0-9a-f]+)\n$/;
const COPYING = /^(?:Getting image source|Copying (?:blob|config)|Writing manifest|Storing signatures)/;
const FAILED_STEP = 'Error: building at STEP "';

export class PodmanOutput {
  #unfinished = '';
  /** True after the line with the start of the image's ID, which Podman then prints in full. */
  #awaitsId = false;
  /** Podman's message on the failed instruction, which repeats the instruction and is the end of the output. */
  #failure = '';

  /** Why an instruction failed, or '' if Podman has not said so. */
  get cause(): string {
    const [, missing] = /copier: stat: \[?"(.*)"\]?: no such file or directory/.exec(this.#failure) ?? [];
    if (missing !== undefined) return `${missing}: no such file or directory`;
    const cause = this.#failure.slice(this.#failure.lastIndexOf('": ') + '": '.length).trim();
    return cause.replace('while running runtime: ', '');
  }

  /** Returns the part of the next output that the user should see. */
  filter(text: string): string {
    const lines = (this.#unfinished + text).split(/(?<=[\r\n])/);
    const last = lines.at(-1) ?? '';
    const isComplete = /[\r\n]$/.test(last) || (last.length > LINE_CHARACTERS_MAX && !last.startsWith('STEP '));
    this.#unfinished = isComplete ? '' : (lines.pop() ?? '');
    return lines.map((line) => this.#shown(line)).join('');
  }

  #shown(line: string): string {
    const failureStart = this.#failure === '' ? line.indexOf(FAILED_STEP) : 0;
    if (failureStart >= 0) {
      this.#failure = (this.#failure + line.slice(failureStart)).slice(-LINE_CHARACTERS_MAX);
      return withLineBreak(line.slice(0, failureStart));
    }
    const isId = this.#awaitsId && /^[0-9a-f]{64}\n$/.test(line);
    this.#awaitsId = line.startsWith('--> ');
    if (isId || COPYING.test(line)) return '';
    return REPORT.test(line) ? withLineBreak(line.replace(REPORT, '')) : line;
  }
}

const withLineBreak = (text: string): string => (text === '' ? '' : `${text}\n`);
