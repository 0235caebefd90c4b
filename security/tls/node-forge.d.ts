/** The object to which the modules of node-forge add themselves. Its strings hold bytes. */
declare module 'node-forge/lib/forge.js' {
  type Bytes = { getBytes(): string };
  type Cipher = { start(iv: string): void; update(input: Bytes): void; readonly output: Bytes };
  type Derivation = [purpose: number, iterations: number, length: number, hasher: object];
  const forge: {
    util: { createBuffer(bytes: string): Bytes };
    rc2: { createDecryptionCipher(key: string, bits: number): Cipher };
    pbe: { generatePkcs12Key(password: string | null, salt: Bytes, ...rest: Derivation): Bytes };
  };
  export = forge;
}
