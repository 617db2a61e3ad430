// Element constructors, in place of JSX. Children that are strings always become text nodes.

import { type ComponentChild, createElement, Fragment, type JSX, type VNode } from "preact";
import { withBasePath } from "./base_path.ts";

type Elements = JSX.IntrinsicElements;

type DataAttributes = { readonly [name: `data-${string}`]: string | boolean };

/** The first argument is the attributes, or only the class. */
type Tag<Props> = (
  attributes: string | Props | (Props & DataAttributes),
  ...children: ComponentChild[]
) => VNode;

function tag<Props>(name: string): Tag<Props> {
  return (attributes, ...children) => {
    const props = typeof attributes === "string" ? { class: attributes || undefined } : attributes;
    return createElement<object>(name, props as object, ...children) as VNode;
  };
}

/** An instance of a component. */
export function h<Props extends object>(
  component: (props: Props) => ComponentChild,
  props: NoInfer<Props> & { readonly key?: string },
  ...children: ComponentChild[]
): VNode {
  return createElement<object>(component as () => VNode, props, ...children) as VNode;
}

export function fragment(...children: ComponentChild[]): VNode {
  return createElement(Fragment, null, ...children) as VNode;
}

/** An element whose attribute `key` may hold a path of the console. */
function linkingTag<Props extends object>(name: string, key: keyof Props): Tag<Props> {
  const create = tag<Props>(name);
  return (attributes, ...children) => {
    if (typeof attributes === "string") return create(attributes, ...children);
    const url = attributes[key];
    const isPath = typeof url === "string" && url.startsWith("/");
    return create(isPath ? { ...attributes, [key]: withBasePath(url) } : attributes, ...children);
  };
}

export const a = linkingTag<Elements["a"]>("a", "href");
export const aside = tag<Elements["aside"]>("aside");
export const button = tag<Elements["button"]>("button");
export const circle = tag<Elements["circle"]>("circle");
export const code = tag<Elements["code"]>("code");
export const dd = tag<Elements["dd"]>("dd");
export const dialog = tag<Elements["dialog"]>("dialog");
export const div = tag<Elements["div"]>("div");
export const dl = tag<Elements["dl"]>("dl");
export const dt = tag<Elements["dt"]>("dt");
export const form = tag<Elements["form"]>("form");
export const h1 = tag<Elements["h1"]>("h1");
export const h2 = tag<Elements["h2"]>("h2");
export const h3 = tag<Elements["h3"]>("h3");
export const header = tag<Elements["header"]>("header");
export const img = linkingTag<Elements["img"]>("img", "src");
export const input = tag<Elements["input"]>("input");
export const kbd = tag<Elements["kbd"]>("kbd");
export const label = tag<Elements["label"]>("label");
export const li = tag<Elements["li"]>("li");
export const line = tag<Elements["line"]>("line");
export const main = tag<Elements["main"]>("main");
export const nav = tag<Elements["nav"]>("nav");
export const ol = tag<Elements["ol"]>("ol");
export const option = tag<Elements["option"]>("option");
export const p = tag<Elements["p"]>("p");
export const path = tag<Elements["path"]>("path");
export const pre = tag<Elements["pre"]>("pre");
export const section = tag<Elements["section"]>("section");
export const select = tag<Elements["select"]>("select");
export const span = tag<Elements["span"]>("span");
export const strong = tag<Elements["strong"]>("strong");
export const svg = tag<Elements["svg"]>("svg");
export const svgText = tag<Elements["text"]>("text");
export const table = tag<Elements["table"]>("table");
export const tbody = tag<Elements["tbody"]>("tbody");
export const td = tag<Elements["td"]>("td");
export const textarea = tag<Elements["textarea"]>("textarea");
export const th = tag<Elements["th"]>("th");
export const thead = tag<Elements["thead"]>("thead");
export const tr = tag<Elements["tr"]>("tr");
export const ul = tag<Elements["ul"]>("ul");

export function classes(...names: readonly (string | false | null | undefined)[]): string {
  return names.filter(Boolean).join(" ");
}
