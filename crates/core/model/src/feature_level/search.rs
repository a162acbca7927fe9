//! Finds variants and fields in a value. It acts as a serialiser, so it sees exactly what would be written.

use serde::{Serialize, Serializer, ser};

use super::Feature;

/// The field with the name of the variant, in enums that are serialised as one object.
const TAG: &str = "kind";

/// Returns one of the features that the value contains.
pub(super) fn find(value: &impl Serialize, features: &[Feature]) -> Option<Feature> {
    value.serialize(Search(features)).err().and_then(|end| end.0)
}

/// Compares a name in the source with a serialised one, which differs in case and underscores.
fn is_same_name(one: &str, other: &str) -> bool {
    fn letters(name: &str) -> impl Iterator<Item = u8> {
        name.bytes().filter(u8::is_ascii_alphanumeric).map(|byte| byte.to_ascii_lowercase())
    }
    letters(one).eq(letters(other))
}

/// Ends the search: with a feature, or because the value cannot be serialised, which the log then reports.
#[derive(Debug, thiserror::Error)]
#[error("the search has ended")]
struct End(Option<Feature>);

impl ser::Error for End {
    fn custom<T: std::fmt::Display>(_: T) -> Self {
        Self(None)
    }
}

type Step<T = ()> = Result<T, End>;

#[derive(Clone, Copy)]
struct Search<'a>(&'a [Feature]);

impl Search<'_> {
    fn visit(self, path: &[&str]) -> Step {
        let is_here = |feature: &&Feature| {
            let mut names = feature.path.split('.');
            path.iter().all(|name| names.next().is_some_and(|own| is_same_name(own, name)))
                && names.next().is_none()
        };
        self.0.iter().find(is_here).map_or(Ok(()), |feature| Err(End(Some(*feature))))
    }
}

/// The fields of a struct or of a variant.
struct Fields<'a> {
    search: Search<'a>,
    name: &'static str,
    variant: Option<String>,
}

impl Fields<'_> {
    fn visit<T: ?Sized + Serialize>(&mut self, field: &str, value: &T) -> Step {
        self.search.visit(&[self.name, field])?;
        if let Some(variant) = &self.variant {
            self.search.visit(&[self.name, variant, field])?;
        } else if field == TAG
            && let Ok(serde_json::Value::String(variant)) = serde_json::to_value(value)
        {
            self.search.visit(&[self.name, &variant])?;
            self.variant = Some(variant);
        }
        value.serialize(self.search)
    }
}

macro_rules! plain_values {
    ($($method:ident: $kind:ty),*) => {
        $(fn $method(self, _: $kind) -> Step { Ok(()) })*
    };
}

impl<'a> Serializer for Search<'a> {
    type Ok = ();
    type Error = End;
    type SerializeSeq = Self;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeMap = Self;
    type SerializeStruct = Fields<'a>;
    type SerializeStructVariant = Fields<'a>;

    plain_values!(
        serialize_bool: bool, serialize_char: char, serialize_str: &str, serialize_bytes: &[u8],
        serialize_i8: i8, serialize_i16: i16, serialize_i32: i32, serialize_i64: i64, serialize_i128: i128,
        serialize_u8: u8, serialize_u16: u16, serialize_u32: u32, serialize_u64: u64, serialize_u128: u128,
        serialize_f32: f32, serialize_f64: f64, serialize_unit_struct: &'static str
    );

    fn serialize_none(self) -> Step {
        Ok(())
    }

    fn serialize_unit(self) -> Step {
        Ok(())
    }

    fn serialize_some<T: ?Sized + Serialize>(self, value: &T) -> Step {
        value.serialize(self)
    }

    fn serialize_newtype_struct<T: ?Sized + Serialize>(self, _: &'static str, value: &T) -> Step {
        value.serialize(self)
    }

    fn serialize_unit_variant(self, name: &'static str, _: u32, variant: &'static str) -> Step {
        self.visit(&[name, variant])
    }

    fn serialize_newtype_variant<T: ?Sized + Serialize>(
        self,
        name: &'static str,
        _: u32,
        variant: &'static str,
        value: &T,
    ) -> Step {
        self.visit(&[name, variant])?;
        value.serialize(self)
    }

    fn serialize_seq(self, _: Option<usize>) -> Step<Self> {
        Ok(self)
    }

    fn serialize_tuple(self, _: usize) -> Step<Self> {
        Ok(self)
    }

    fn serialize_tuple_struct(self, _: &'static str, _: usize) -> Step<Self> {
        Ok(self)
    }

    fn serialize_tuple_variant(
        self,
        name: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Step<Self> {
        self.visit(&[name, variant]).map(|()| self)
    }

    fn serialize_map(self, _: Option<usize>) -> Step<Self> {
        Ok(self)
    }

    fn serialize_struct(self, name: &'static str, _: usize) -> Step<Fields<'a>> {
        Ok(Fields { search: self, name, variant: None })
    }

    fn serialize_struct_variant(
        self,
        name: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Step<Fields<'a>> {
        self.visit(&[name, variant])?;
        Ok(Fields { search: self, name, variant: Some(variant.to_owned()) })
    }
}

macro_rules! collections {
    ($($kind:ident: $($method:ident)+),*) => {
        $(impl ser::$kind for Search<'_> {
            type Ok = ();
            type Error = End;
            $(fn $method<T: ?Sized + Serialize>(&mut self, value: &T) -> Step { value.serialize(*self) })+
            fn end(self) -> Step { Ok(()) }
        })*
    };
}

collections!(
    SerializeSeq: serialize_element, SerializeTuple: serialize_element, SerializeTupleStruct: serialize_field,
    SerializeTupleVariant: serialize_field, SerializeMap: serialize_key serialize_value
);

macro_rules! structs {
    ($($kind:ident),*) => {
        $(impl ser::$kind for Fields<'_> {
            type Ok = ();
            type Error = End;
            fn serialize_field<T: ?Sized + Serialize>(&mut self, field: &'static str, value: &T) -> Step {
                self.visit(field, value)
            }
            fn end(self) -> Step { Ok(()) }
        })*
    };
}

structs!(SerializeStruct, SerializeStructVariant);
