//! Layer 0: compiles the translations of a package.
//!
//! The folder `texts` of a package has the files `en.toml`, `de.toml`, `fr.toml` and `it.toml`. Each table in them becomes a
//! type of the same name. The build fails if a translation is missing, or has other `{placeholders}` than the English text.

mod catalogue;

use std::path::Path;

use proc_macro::TokenStream;

use catalogue::{Catalogue, LANGUAGES, Text};

const LANGUAGE: &str = "alphorn_model::alert::Language";

/// Defines a struct with a field for each text of a table. `of(language)` returns it in one language. With `pub`
/// before the name, other packages can use it.
#[proc_macro]
pub fn fields(input: TokenStream) -> TokenStream {
    let input = input.to_string();
    let (visibility, name) = input.split_once(' ').unwrap_or(("pub(crate)", &input));
    expand(name, |name, catalogue| {
        let field = |(key, [text, ..]): (&String, &[Text; 4])| match text {
            Text::One(_) => format!("#[doc = {key:?}] {visibility} {key}: &'static str,"),
            Text::List(list) => {
                format!("#[doc = {key:?}] {visibility} {key}: [&'static str; {}],", list.len())
            }
        };
        let fields: String = catalogue.texts.iter().map(field).collect();
        let values = |language: usize| {
            let value =
                |(key, texts): (&String, &[Text; 4])| format!("{key}: {},", texts[language].literal());
            format!("&{name} {{ {} }},", catalogue.texts.iter().map(value).collect::<String>())
        };
        let all: String = (0..LANGUAGES.len()).map(values).collect();
        format!(
            "/// Texts in one language.
            {visibility} struct {name} {{ {fields} }}
             impl {name} {{
                 /// Returns them in a language.
                {visibility} const fn of(language: {LANGUAGE}) -> &'static Self {{ language.choose([{all}]) }}
             }}"
        )
    })
}

/// Defines an enum with a variant for each text of a table, for texts that are chosen before their language.
/// `in_language(language)` returns the text.
#[proc_macro]
pub fn variants(name: TokenStream) -> TokenStream {
    expand(&name.to_string(), |name, catalogue| {
        let variants: String = catalogue.texts.keys().map(|key| camel_case(key) + ",").collect();
        let arm = |(key, texts): (&String, &[Text; 4])| {
            format!("Self::{} => [{}],", camel_case(key), texts.each_ref().map(Text::literal).join(","))
        };
        let arms: String = catalogue.texts.iter().map(arm).collect();
        format!(
            "#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
             pub(crate) enum {name} {{ {variants} }}
             impl {name} {{
                 pub(crate) const fn in_language(self, language: {LANGUAGE}) -> &'static str {{
                     language.choose(match self {{ {arms} }})
                 }}
             }}"
        )
    })
}

fn expand(name: &str, define: impl Fn(&str, &Catalogue) -> String) -> TokenStream {
    let folder = Path::new(&std::env::var_os("CARGO_MANIFEST_DIR").unwrap_or_default()).join("texts");
    let path = |language: &str| folder.join(format!("{language}.toml"));
    let files = LANGUAGES.map(|language| std::fs::read_to_string(path(language)).unwrap_or_default());
    let mut code = match Catalogue::parse(name, files.each_ref().map(String::as_str)) {
        Ok(catalogue) => define(name, &catalogue),
        Err(why) => format!("compile_error!({why:?});"),
    };
    // Cargo then builds the package again when a file changes.
    for language in LANGUAGES {
        code += &format!("const _: &str = include_str!({:?});", path(language).display().to_string());
    }
    code.parse().unwrap_or_default()
}

fn camel_case(key: &str) -> String {
    let word = |word: &str| {
        let mut letters = word.chars();
        letters.next().map(|first| first.to_ascii_uppercase()).into_iter().chain(letters).collect::<String>()
    };
    key.split('_').map(word).collect()
}
