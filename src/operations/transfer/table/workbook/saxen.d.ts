/** The part of saxen that we use. The package has no types. */

declare module 'saxen' {
  type Decode = (text: string) => string

  export class Parser {
    on(
      event: 'openTag',
      run: (name: string, attributes: () => Record<string, string> | false, decode: Decode) => void,
    ): this
    on(event: 'closeTag', run: (name: string) => void): this
    on(event: 'text', run: (text: string, decode: Decode) => void): this
    on(event: 'cdata', run: (text: string) => void): this
    write(xml: string): this
    end(): void
  }
}
