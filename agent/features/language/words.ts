/** A sentence as words: without the marks around them; a percent sign is a word. */

/** In their own case: services have names like NetworkManager. */
export function wordsOf(sentence: string): readonly string[] {
  return (
    sentence
      .replaceAll(/[\u2018\u2019]/g, "'")
      .replaceAll(/\b(what|who|how|where|that|it)'s\b/gi, '$1 is')
      .replaceAll('%', ' % ')
      .replaceAll(/(\d)(gb|gib|°c)\b/gi, '$1 $2')
      // The colon of a time of day stays: 8:30.
      .split(/(?:[\s,;!?"`()[\]{}<>&|$]|(?<!\b\d{1,2}):|:(?!\d{2}\b))+/)
      // So do the dots that a path begins with: without them it is another file.
      .map((word) => word.replace(/\/|^'*\.[a-z_]/i.test(word) ? /^'+|['.]+$/g : /^['.]+|['.]+$/g, ''))
      .filter((word) => word !== '')
  );
}
