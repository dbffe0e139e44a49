// A user's text stays text, on the page and in a shell.

/** Control characters but tab and line feed, and the characters that hide or that change the direction of text. */
const UNSEEN = /(?![\t\n])[\p{Cc}\p{Cs}\p{Bidi_Control}\u200b\u2028\u2029\u2060\ufeff]/gu;

/** Writes the characters that a reader could not see as escapes. @param {string} text */
export const visible = text => text.replace(UNSEEN, char => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** Quotes one argument. Characters that cannot be seen become escapes, which bash and zsh read. @param {string} word */
export function quote(word) {
  if (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(word)) {
    return word;
  }
  if (visible(word) === word && !/[\t\n]/.test(word)) {
    return `'${word.replaceAll("'", "'\\''")}'`;
  }
  const escape = (/** @type {string} */ char) =>
    Array.from(new TextEncoder().encode(char), byte => `\\x${byte.toString(16).padStart(2, '0')}`).join('');
  return `$'${word.replace(/[^ -&(-[\]-~]/gu, escape)}'`;
}

/** Quotes one argument of `quorate`, which reads `@@name` as `@name`, except for the key of `get`. @param {string} word */
export const argument = word => quote(word.startsWith('@') ? `@${word}` : word);
