//! Does what `async_trait` does, in a way that compiles much faster.
//!
//! `async_trait` adds `where` clauses about lifetimes to each method. With these, rustc caches no proof that a type is
//! `Send`, and checks every type of the daemon again for each method.

use proc_macro::TokenStream;
use quote::{ToTokens, quote};
use syn::visit_mut::{self, VisitMut};
use syn::{
    Block, ImplItemFn, Item, Lifetime, Receiver, ReturnType, Signature, TraitItemFn, TypeReference,
    parse_macro_input, parse_quote,
};

/// Makes the async methods of a trait or an `impl` block return boxed futures, so that the trait can be used with `dyn`.
/// All references among a method's parameters get one lifetime. Parameters that it does not use are dropped at once.
#[proc_macro_attribute]
pub fn boxed_async(_arguments: TokenStream, item: TokenStream) -> TokenStream {
    let mut item = parse_macro_input!(item as Item);
    Methods.visit_item_mut(&mut item);
    item.into_token_stream().into()
}

struct Methods;

impl VisitMut for Methods {
    fn visit_trait_item_fn_mut(&mut self, method: &mut TraitItemFn) {
        rewrite(&mut method.sig, method.default.as_mut());
    }

    fn visit_impl_item_fn_mut(&mut self, method: &mut ImplItemFn) {
        rewrite(&mut method.sig, Some(&mut method.block));
    }
}

fn rewrite(signature: &mut Signature, body: Option<&mut Block>) {
    if signature.asyncness.take().is_none() {
        return;
    }
    signature.generics.params.insert(0, parse_quote!('call));
    signature.inputs.iter_mut().for_each(|input| References.visit_fn_arg_mut(input));
    let output = match &signature.output {
        ReturnType::Default => quote!(()),
        ReturnType::Type(_, output) => quote!(#output),
    };
    signature.output = parse_quote!(-> ::std::pin::Pin<Box<dyn Future<Output = #output> + Send + 'call>>);
    if let Some(body) = body {
        let statements = &body.stmts;
        // An async block cannot name its type. The first `return` gives it one, to which the others are coerced.
        body.stmts = parse_quote!(Box::pin(async move {
            if let ::std::option::Option::Some(result) = ::std::option::Option::None::<#output> {
                return result;
            }
            #(#statements)*
        }));
    }
}

struct References;

impl VisitMut for References {
    fn visit_receiver_mut(&mut self, receiver: &mut Receiver) {
        if let Some((_, lifetime)) = &mut receiver.reference {
            lifetime.get_or_insert_with(|| parse_quote!('call));
        }
    }

    fn visit_lifetime_mut(&mut self, lifetime: &mut Lifetime) {
        if lifetime.ident == "_" {
            *lifetime = parse_quote!('call);
        }
    }

    fn visit_type_reference_mut(&mut self, reference: &mut TypeReference) {
        reference.lifetime.get_or_insert_with(|| parse_quote!('call));
        visit_mut::visit_type_reference_mut(self, reference);
    }
}
