/** The patterns of credentials in commands and URLs. They mask credentials that are not stored as secrets. */
const CREDENTIALS = [
  /(rnj1\.)[\w.-]+/g,
  /(\bBearer )[\w.~+/=-]+/gi,
  /(:\/\/[^\s/:@]*:)[^\s/@]+(?=@)/g,
  /((?:password|passwd|secret|token|api[_-]?key)=|--(?:password|token|api-key) )(?:"[^"]*"|'[^']*'|[^\s&'"]+)/gi,
];

export function maskCredentials(text: string): string {
  return CREDENTIALS.reduce((masked, pattern) => masked.replace(pattern, '$1***'), text);
}
