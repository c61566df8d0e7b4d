//! Copies that reuse the buffers of the value which they replace.

/// Implements `Clone` for a struct with these fields. Unlike a derived one, its `clone_from` calls that of each field, so vectors
/// keep their buffers. A field that is missing from the list does not compile.
#[doc(hidden)]
#[macro_export]
macro_rules! clone_by_fields {
    ($name:ident $(<$parameter:ident: $($bound:path),+>)?: $($field:ident)+) => {
        impl $(<$parameter: $($bound +)+>)? Clone for $name $(<$parameter>)? {
            fn clone(&self) -> Self {
                Self { $($field: Clone::clone(&self.$field)),+ }
            }

            fn clone_from(&mut self, source: &Self) {
                $(self.$field.clone_from(&source.$field);)+
            }
        }
    };
}

pub(crate) use clone_by_fields;
