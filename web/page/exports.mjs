// Gives the program's 400 exports numbers in place of their names, which only the code of wasm-bindgen uses. That saves
// 3 kB of the first visit.

const EXPORT_SECTION = 7;

/** Unsigned LEB128. */
const encoded = (number) => (number < 128 ? [number] : [128 | (number & 127), ...encoded(number >> 7)]);

/** Takes the program and its JavaScript, and returns both. */
export function numberExports(program, script) {
  let at = 8;
  const number = () => {
    const byte = program[at++];
    return byte < 128 ? byte : (byte & 127) + 128 * number();
  };
  while (program[at++] !== EXPORT_SECTION) {
    const size = number();
    at += size;
  }
  const [start, size, names, section] = [at, number(), [], []];
  const end = at + size;
  for (let left = number(); left > 0; left--) {
    const [length, name] = [number(), Buffer.from(String(names.length))];
    names.push(program.toString("utf8", at, at + length));
    at += length;
    section.push(name.length, ...name, program[at++], ...encoded(number()));
  }
  section.unshift(...encoded(names.length));
  const numbered = (_, name) => {
    if (!names.includes(name)) throw new Error(`the program has no export ${name}`);
    return `wasm[${names.indexOf(name)}]`;
  };
  return [
    Buffer.concat([program.subarray(0, start), Buffer.from([...encoded(section.length), ...section]), program.subarray(end)]),
    script.replace(/(?<![\w'./])wasm\.(\w+)/g, numbered),
  ];
}
