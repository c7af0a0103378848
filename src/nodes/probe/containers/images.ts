// Parses a runtime's list of images. A runtime reports a container under any one name of its image, so all names are needed.
// Sources: k8s.io/cri-api runtime/v1/api.proto (ListImagesResponse), containerd cmd/ctr/commands/images/images.go.

import { z } from "zod";
import { type JsonObject, objectsAt, stringsAt, textAt } from "../../../core/json";
import { readMessage } from "../../../core/protobuf";
import { grpcMessage } from "./containerd-api";
import { readJson } from "./json-value";

/** The ID, tags and digests of one image. */
export type ImageNames = readonly string[];

/** Parses `crictl images -o json`. @throws Error for invalid JSON. */
export function parseCrictlImages(text: string): readonly ImageNames[] {
  const namesOf = (image: JsonObject) => ["repoTags", "repoDigests"].flatMap((key) => stringsAt(image, key) ?? []);
  return objectsAt(readJson(text), "images").map((image) => [textAt(image, "id") ?? "", ...namesOf(image)]);
}

const names = z.array(z.string()).default([]);
const responseSchema = z.object({
  images: z.array(z.object({ id: z.string(), tags: names, digests: names })).default([]),
});

/** Parses the response of the CRI call ListImages. @throws Error if it is incomplete or invalid. */
export function parseImageList(response: Buffer): readonly ImageNames[] {
  const image = {
    1: ["id", "string"],
    2: ["tags", "string", "repeated"],
    3: ["digests", "string", "repeated"],
  } as const;
  const { images } = responseSchema.parse(readMessage(grpcMessage(response), { 1: ["images", image, "repeated"] }));
  return images.map(({ id, tags, digests }) => [id, ...tags, ...digests]);
}

/** Parses `ctr images ls`, whose columns start with a name, a media type and the digest that the name points to. */
export function parseCtrImages(text: string): readonly ImageNames[] {
  const byDigest = new Map<string, string[]>();
  for (const [, name = "", digest = ""] of text.matchAll(/^(\S+) +\S+ +(sha256:[0-9a-f]+) /gm))
    byDigest.set(digest, [...(byDigest.get(digest) ?? []), name]);
  return [...byDigest.values()];
}

/** Returns the tags and digests of the image that has this ID or name. Empty if the runtime no longer has it. */
export function namesOfImage(images: readonly ImageNames[], reference: string): readonly string[] {
  const isId = (name: string) => /^(sha256:)?[0-9a-f]+$/.test(name);
  const names = (images.find((image) => image.includes(reference)) ?? []).filter((name) => !isId(name));
  // Only CRI-O omits the prefix of an ID. It looks for a short name in several registries, not only in docker.io.
  const isCrio = images.some(([id = ""]) => /^[0-9a-f]+$/.test(id));
  return isCrio ? [...names, ...names.map((name) => name.slice(name.indexOf("/") + 1))] : names;
}
